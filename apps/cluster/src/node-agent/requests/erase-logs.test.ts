import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { eraseLogTexts } from "./erase-logs.ts";

test("old output of the application is blanked, and the log stays valid JSON", async () => {
  const folder = mkdtempSync(join(tmpdir(), "redoubt-logs-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "execution-server-1.log");
  const lines = [1, 2, 3].map((at) => ({ time: new Date(at).toISOString(), text: 'ä "ada" \\', msg: "output" }));
  writeFileSync(file, lines.map((line) => JSON.stringify(line)).join("\n"));
  for (const before of [2, 3]) await eraseLogTexts(folder, before);
  const erased = readFileSync(file, "utf8")
    .split("\n")
    .map((line) => JSON.parse(line));
  expect(erased).toEqual([{ ...lines[0], text: "" }, { ...lines[1], text: "" }, lines[2]]);
});
