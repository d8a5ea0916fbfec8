import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { testFolder } from "../../../../tooling/test/test-folder.test-support.ts";
import { holdJournal } from "./held-journal.ts";

function hold(inner: string): string[] {
  const folder = testFolder();
  writeFileSync(join(folder, "0000000001.segment"), "records");
  mkdirSync(join(folder, inner));
  return [...holdJournal(folder).keys()];
}

test.each(["history", "history.replaced"])("a journal beside %s is held", (inner) => {
  expect(hold(inner)).toEqual(["0000000001.segment"]);
});

test.each(["history.complete", "history.moving"])("a journal beside %s may be partial, and is refused", (inner) => {
  expect(() => hold(inner)).toThrow("is being replaced by its complete journal");
});
