import { appendFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { testFolder } from "../../../tooling/test/test-folder.test-support.ts";
import { ApplicationLog } from "./application-log.ts";

const line = (text: string, fields: object = {}): string =>
  `${JSON.stringify({ msg: "application output", operation: "open", requestId: "a", number: 1, text, ...fields })}\n`;

test("new output, errors and warnings are read once each, across servers, partial lines and rotation", () => {
  const folder = testFolder();
  const [first, second] = [join(folder, "execution-server-1.log"), join(folder, "execution-server-2.log")];
  writeFileSync(first, line("of an earlier run"));
  const log = new ApplicationLog(folder);

  appendFileSync(
    first,
    `no JSON\nnull\n${line("ready", { msg: "started" })}${line("one\ntwo")}${line("three").slice(0, 20)}`,
  );
  writeFileSync(second, line("one\ntwo"));
  expect(log.read()).toEqual(["[open] one\n[open] two"]);
  appendFileSync(first, line("three").slice(20) + line("TypeError: no", { msg: "application error" }));
  expect(log.read()).toEqual(["[open] three", "[open] failed: TypeError: no"]);
  writeFileSync(first, line("", { msg: "close to a limit", detail: "open: account/1 has 200000 bytes" }));
  expect(log.read()).toEqual(["warning: open: account/1 has 200000 bytes"]);
  expect(log.read()).toEqual([]);
});
