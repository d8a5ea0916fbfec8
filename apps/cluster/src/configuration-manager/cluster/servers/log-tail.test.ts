import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { tailLog } from "./log-tail.ts";

const folder = mkdtempSync(join(tmpdir(), "redoubt-log-tail-"));
afterAll(() => rmSync(folder, { recursive: true }));

const time = "2026-03-01T12:00:00.000Z";
const line = (msg: string, level = "info", more = {}) => `${JSON.stringify({ level, time, pid: 1, msg, ...more })}\n`;

function write(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

test("the tail spans a rotation, filters by level and keeps output that is not from the logger", async () => {
  write("a.log.1", line("old", "warn", { peer: "node-2" }));
  const path = write("a.log", `${line("ready")}TypeError: boom\n{"time":"never","msg":"odd"}\n`);
  expect(await tailLog(path, 10, "warn")).toEqual([
    { at: time, level: "warn", message: "old", fields: '{"peer":"node-2"}' },
    { at: null, level: null, message: "TypeError: boom", fields: "" },
    { at: null, level: null, message: '{"time":"never","msg":"odd"}', fields: "" },
  ]);
  expect((await tailLog(path, 3, "debug"))[0]?.message).toBe("ready");
});

test("a large file yields only whole lines from its end, and long lines are cut", async () => {
  const path = write("b.log", `${"x".repeat(1_000_000)}\n${line("y".repeat(10_000))}${line("last")}`);
  expect((await tailLog(path, 500, "debug")).map(({ message }) => message.length)).toEqual([2_001, 4]);
});

test("a missing log is empty, and a link or folder in its place is an error", async () => {
  expect(await tailLog(join(folder, "none.log"), 10, "debug")).toEqual([]);
  symlinkSync(write("other", "not a log"), join(folder, "c.log"));
  mkdirSync(join(folder, "d.log"));
  for (const name of ["c.log", "d.log"])
    await expect(tailLog(join(folder, name), 10, "debug")).rejects.toThrow("cannot be read");
});
