import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { testFolder } from "../../../../../../tooling/test/test-folder.test-support.ts";
import { ProgressFiles } from "./progress-files.ts";

async function started() {
  const input = join(testFolder(), "rows.csv");
  const note = vi.fn();
  const open = () => ProgressFiles.open(input, "fingerprint", "header\n", note);
  const files = await open();
  files.saved.rejected = 1;
  files.save("a,?\n");
  const progress = `${input}.progress`;
  const change = (fields: object) => writeFileSync(progress, JSON.stringify({ ...files.saved, ...fields }));
  return { files, open, note, change, progress, first: files.rejectedFiles[0] ?? "" };
}

const contentsOf = (files: ProgressFiles): string[] => files.rejectedFiles.map((file) => readFileSync(file, "utf8"));

test.each(["header\na,125000\n", "header\na,1\n", "header\n", "header\na,?\nb"])(
  "the edit %j is left alone",
  async (edited) => {
    const { open, first } = await started();
    writeFileSync(first, edited);
    expect(contentsOf(await open())).toEqual([edited]);
    (await open()).save("b,?\n");
    const files = await open();
    files.save("c,?\n");
    expect(contentsOf(files)).toEqual([edited, "header\nb,?\nc,?\n"]);
  },
);

test("so is an edit while the import runs", async () => {
  const { files, first } = await started();
  writeFileSync(first, "header\na,125000");
  files.save("b,?\n");
  expect(contentsOf(files)).toEqual(["header\na,125000", "header\nb,?\n"]);
});

test.each([0, 1, 2, 5])("an append that stopped after %i bytes is completed once", async (length) => {
  const { open, change, first } = await started();
  change({ pending: "é,?\n" });
  appendFileSync(first, Buffer.from("é,?\n").subarray(0, length));
  await open();
  expect(contentsOf(await open())).toEqual(["header\na,?\né,?\n"]);
});

test("an edit after such a stop loses no row", async () => {
  const { open, change, first, note } = await started();
  change({ pending: "b,?\n" });
  writeFileSync(first, "header\na,1\n");
  expect(contentsOf(await open())).toEqual(["header\na,1\n", "header\nb,?\n"]);
  expect(note).toHaveBeenCalledWith(expect.stringContaining("may repeat"));
});

test("the progress of release 0.2.0 continues, and a damaged one is refused", async () => {
  const { open, change, progress } = await started();
  change({ done: 7, parts: undefined, rejectedHash: undefined });
  expect((await open()).saved.done).toBe(7);
  change({ done: "7" });
  await expect(open()).rejects.toThrow(`${progress} is not the progress`);
});
