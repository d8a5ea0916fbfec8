import { existsSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { temporaryDirectory } from "../testing/temporary-directory.ts";
import { discardJournal } from "./discard.ts";
import { openJournal } from "./index.ts";

async function filledJournal(): Promise<{ directory: string; identity: string }> {
  const { path: directory, remove } = temporaryDirectory();
  onTestFinished(remove);
  const journal = await openJournal({ directory });
  journal.append(Uint8Array.of(1), "written");
  await journal.close();
  return { directory, identity: journal.identity };
}

test("a discarded journal keeps its folder and foreign files", async () => {
  const { directory } = await filledJournal();
  writeFileSync(join(directory, "notes"), "");
  mkdirSync(join(directory, "store"));
  writeFileSync(join(directory, "store", "CURRENT"), "");
  discardJournal(directory);
  expect(readdirSync(directory)).toEqual(["notes"]);
});

test("a discard that a crash interrupted is finished when the journal is opened", async () => {
  const { directory, identity } = await filledJournal();
  writeFileSync(join(directory, "discarded"), "");
  const journal = await openJournal({ directory });
  await journal.close();
  expect([journal.records, existsSync(join(directory, "discarded"))]).toEqual([0, false]);
  expect(journal.identity).not.toBe(identity);
});
