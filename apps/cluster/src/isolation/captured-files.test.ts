import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { useScratch } from "../adapters/testing/scratch.test-support.ts";
import { capturedFiles } from "./captured-files.ts";

const scratch = useScratch();

test("a store gets only the space that its journal leaves", () => {
  mkdirSync(join(scratch.path, "journal/store"), { recursive: true });
  for (const [name, size] of Object.entries({ "1.segment": 8, "store/1.ldb": 2, "store/2.ldb": 3 }))
    writeFileSync(join(scratch.path, "journal", name), Buffer.alloc(size));
  const { contents, leftOut } = capturedFiles({ own: scratch.path }, 10);
  expect([contents.map(({ name }) => name), leftOut]).toEqual([
    ["own/journal/1.segment", "own/journal/store/1.ldb"],
    1,
  ]);
});
