import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { explainOldNode } from "./node-version.mjs";
import { projectRoot } from "./workspaces.mjs";

const read = (path: string): string => readFileSync(join(projectRoot, path), "utf8");

test("engines admits exactly the versions that Prisma supports", () => {
  const { packages } = JSON.parse(read("package-lock.json"));
  const { engines } = JSON.parse(read("package.json"));
  for (const name of ["", "node_modules/prisma", "node_modules/@prisma/client"])
    expect(packages[name].engines.node, name).toBe(engines.node);
  expect(engines.node, "the version checks below spell this range out").toBe("^20.19 || ^22.12 || >=24.0");
});

test.each(["0.12.0", "18.20.4", "20.18.3", "21.7.3", "22.11.0", "23.11.1"])(
  "the set-up and the command refuse Node %s in one line",
  (version) => {
    expect(explainOldNode(version)).toMatch(new RegExp(`^[^\\n]*this is Node ${version}: install[^\\n]*$`));
    const pretend = `data:text/javascript,Object.defineProperty(process.versions,"node",{value:"${version}"})`;
    const command = ["--import", pretend, join(projectRoot, "apps/cli/bin/redoubt.mjs"), "--version"];
    expect(spawnSync(process.execPath, command, { encoding: "utf8" })).toMatchObject({
      status: 1,
      stderr: `redoubt: Node.js 20.19+, 22.12+ or 24+ is required, but this is ${version}\n`,
    });
  },
);

test.each(["20.19.0", "20.20.2", "22.12.0", "24.0.0", "26.1.0"])("the set-up accepts Node %s", (version) => {
  expect(explainOldNode(version)).toBeUndefined();
});

test(".nvmrc names the LTS line that the set-up recommends", () => {
  const major = read(".nvmrc").trim();
  expect(explainOldNode(`${major}.0.0`)).toBeUndefined();
  expect(explainOldNode("18.0.0")).toContain(`nvm install ${major}`);
});
