import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Command } from "commander";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { buildProgram } from "../../program.ts";
import { completionScript } from "./completion.ts";

let folder = "";
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "redoubt-completion-"));
  mkdirSync(join(folder, "my service"));
  mkdirSync(join(folder, ".redoubt/logs"), { recursive: true });
  writeFileSync(join(folder, "my notes"), "");
  for (const log of ["state-replica-1", "state-replica-2", "node-1", "console"])
    writeFileSync(join(folder, ".redoubt/logs", `${log}.log`), "");
  writeFileSync(join(folder, "script"), completionScript(buildProgram(), "bash"));
});
afterAll(() => rmSync(folder, { recursive: true }));

/** What bash offers for the last of the words. */
function offered(...words: string[]): string[] {
  const program = `. ./script; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _redoubt; printf '%s\\n' "\${COMPREPLY[@]}"`;
  const output = execFileSync("bash", ["--norc", "-c", program, "bash", "redoubt", ...words], {
    cwd: folder,
    encoding: "utf8",
    env: { PATH: process.env.PATH },
  });
  return output.trimEnd().split("\n");
}

describe("bash offers", () => {
  test.each([
    [["sta"], ["status", "state"]],
    [
      ["state", ""],
      ["show", "list", "value", "corrupt", "placement", "master", "help"],
    ],
    [["state", "show", "--da"], ["--data"]],
    [
      ["up", "--profile", ""],
      ["optimized", "basic"],
    ],
    [["up", "--profile", "=", "b"], ["basic"]],
    [
      ["--json", "request", "list", "L"],
      ["L1", "L2", "L3"],
    ],
    [
      ["request", "list", "--limit", "5", ""],
      ["L1", "L2", "L3"],
    ],
    [
      ["request", "list", "L1", ""],
      ["--client", "--limit", "--data", "--json", "--url", "--token-file", "--ca-file", "--help"],
    ],
    [["up", "--app", "my"], ["my service"]],
    [
      ["up", "--tls-cert", "my"],
      ["my notes", "my service"],
    ],
    [
      ["server", "stop", "state-"],
      ["state-replica-1", "state-replica-2"],
    ],
    [["up", "--port-base", ""], [""]],
  ])("%j: %j", (words, expected) => {
    expect(offered(...words).sort()).toEqual([...expected].sort());
  });
});

test("a command that is added is completed, whatever its description holds", () => {
  const program = new Command("redoubt");
  program.command("repair").description("mend what's broken: $(false) `false` \\").option("--all's <file>", "50 %s");
  for (const shell of ["bash", "zsh", "fish"] as const) expect(completionScript(program, shell)).toContain("'repair'");
  const script = `${completionScript(program, "bash")}\n_redoubt_words redoubt`;
  expect(execFileSync("bash", ["--norc", "-c", script], { encoding: "utf8" })).toMatch(/^repair\tmend what's broken\n/);
});

describe("the script is valid for", () => {
  const others = (["zsh", "fish"] as const).filter((shell) => spawnSync(shell, ["--version"]).status === 0);
  test.each(["bash", ...others] as const)("%s", (shell) => {
    const file = join(folder, shell);
    writeFileSync(file, completionScript(buildProgram(), shell));
    const { status, stderr } = spawnSync(shell, ["-n", file], { encoding: "utf8" });
    expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
  });
});
