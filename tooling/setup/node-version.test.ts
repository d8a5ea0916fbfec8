import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { explainOldNode } from "./node-version.mjs";
import { projectRoot } from "./workspaces.mjs";

const read = (path: string): string => readFileSync(join(projectRoot, path), "utf8");

test("engines names the range that the version checks below spell out", () => {
  expect(JSON.parse(read("package.json")).engines.node).toBe(">=26");
  expect(JSON.parse(read("package-lock.json")).packages[""].engines.node).toBe(">=26");
});

test.each(["0.12.0", "20.20.2", "24.11.0", "25.9.0"])(
  "the set-up and the command refuse Node %s in one line",
  (version) => {
    expect(explainOldNode(version)).toMatch(new RegExp(`^[^\\n]*this is Node ${version}: install[^\\n]*$`));
    const pretend = `data:text/javascript,Object.defineProperty(process.versions,"node",{value:"${version}"})`;
    const command = ["--import", pretend, join(projectRoot, "apps/cli/bin/redoubt.mjs"), "--version"];
    expect(spawnSync(process.execPath, command, { encoding: "utf8" })).toMatchObject({
      status: 1,
      stderr: `redoubt: Node.js 26 or later is required, but this is ${version}\n`,
    });
  },
);

test.each(["26.0.0", "26.15.1", "28.0.0"])("the set-up accepts Node %s", (version) => {
  expect(explainOldNode(version)).toBeUndefined();
});

test(".nvmrc names the LTS line that the set-up recommends", () => {
  const major = read(".nvmrc").trim();
  expect(explainOldNode(`${major}.0.0`)).toBeUndefined();
  expect(explainOldNode("18.0.0")).toContain(`nvm install ${major}`);
});
