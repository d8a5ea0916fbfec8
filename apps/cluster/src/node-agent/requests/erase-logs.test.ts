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
  for (const before of [2, 3]) await eraseLogTexts(folder, { before });
  const erased = readFileSync(file, "utf8")
    .split("\n")
    .map((line) => JSON.parse(line));
  expect(erased).toEqual([{ ...lines[0], text: "" }, { ...lines[1], text: "" }, lines[2]]);
});

test("an erasure blanks the output of its requests and of dry runs, and the mails to its recipients, and nothing else", async () => {
  const folder = mkdtempSync(join(tmpdir(), "redoubt-logs-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "configuration-manager-1.log");
  const output = ["a".repeat(64), "b".repeat(64), `${"c".repeat(32)}${"d1".repeat(15)}01`].map((requestId) => ({
    requestId,
    text: requestId[0],
  }));
  const mails = ["Äda@example.org", "bob@example.org"].map((to) => ({ text: `To: ${to}\nSubject: Hello` }));
  writeFileSync(file, [...output, ...mails].map((line) => JSON.stringify(line)).join("\n"));
  await eraseLogTexts(folder, { requestIds: ["a".repeat(64)], recipients: ["äda@example.org"] });
  const lines = readFileSync(file, "utf8").split("\n");
  expect(lines.map((line) => JSON.parse(line).text)).toEqual(["", "b", "", "", mails[1]?.text]);
});
