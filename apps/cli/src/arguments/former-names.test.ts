/** released-commands.txt has every command and flag of release 0.2.0, with what that release did for it. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { testFolder } from "../../../../tooling/test/test-folder.test-support.ts";
import { buildProgram } from "../program.ts";
import { firstCall, prepareFolder } from "./first-call.test-support.ts";

const RECORDED_AT = Date.parse("2026-06-01T00:00Z");
const released = readFileSync(join(import.meta.dirname, "released-commands.txt"), "utf8")
  .trimEnd()
  .split("\n");

function expectedOf(line: string, call: string): string {
  // A rollback now always reads the versions first.
  if (line.startsWith("app rollback")) return '["applications.status",null]';
  return line.startsWith("app deploy") ? call.replace('"detach":true', '"wait":false') : call;
}

afterEach(() => {
  vi.restoreAllMocks();
  process.exitCode = undefined;
});

test.each(released.map((line) => line.split(" => ") as [string, string]))("redoubt %s", async (line, call) => {
  const folder = testFolder();
  prepareFolder(folder);
  vi.spyOn(Date, "now").mockReturnValue(RECORDED_AT);
  expect(await firstCall(buildProgram(), line, folder)).toMatchObject(JSON.parse(expectedOf(line, call)));
});
