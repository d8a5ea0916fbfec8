import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { readScriptFlags } from "./script-flags.mjs";
import { scripts } from "./scripts.mjs";

const described = Object.entries(scripts).filter(([, { about }]) => about !== undefined);
const root = join(import.meta.dirname, "../..");
const run = (...args: string[]) => spawnSync(process.execPath, ["tooling/setup/run.mjs", ...args], { cwd: root });

describe("npm scripts", () => {
  test.each(described)("%s says what it does and takes, wherever --help stands", (name, script) => {
    for (const args of [["--help"], ["--json", "--help"], ["-h"]]) {
      const read = readScriptFlags(name, script, args);
      expect(read).toHaveProperty("help", expect.stringContaining(`npm run ${name} --`));
      expect(read).toHaveProperty("help", expect.stringContaining("--json"));
    }
  });

  test.each(described.filter(([, { about }]) => !about?.passesOn))(
    "%s refuses a flag it does not know",
    (name, script) => {
      expect(readScriptFlags(name, script, ["--sedonds", "5"])).toEqual({ wrong: "Unknown option '--sedonds'" });
    },
  );

  test("valid flags reach the program", () => {
    const given = { drills: ["A1", "--requests=5", "--json"], mutants: ["--seconds=5", "--no-control", "stale-epoch"] };
    for (const [name, args] of Object.entries(given))
      expect(readScriptFlags(name, scripts[name] as NonNullable<(typeof scripts)[string]>, args)).toBeUndefined();
  });

  test("the mutants' runner answers --help and a wrong flag when it is called directly", () => {
    const call = (flag: string) => spawnSync(process.execPath, ["tooling/mutants/run.mjs", flag], { cwd: root });
    const help = call("--help");
    expect([help.status, String(help.stdout)]).toEqual([0, expect.stringContaining("--no-control")]);
    expect(call("--sedonds").status).toBe(2);
  });

  test("a wrong flag starts nothing, exits with 2, and is one line of JSON with --json", () => {
    const { status, stdout } = run("drills", "--data", "--json");
    expect(status).toBe(2);
    expect(Object.keys(JSON.parse(String(stdout)))).toEqual(["error"]);
  });
});
