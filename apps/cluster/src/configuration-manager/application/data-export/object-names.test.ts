import { expect, test, vi } from "vitest";
import { Accounts } from "./accounts.test-support.ts";
import { valuePages } from "./object-names.ts";

async function filled(count: number) {
  const accounts = new Accounts("");
  for (let id = 0; id < count; id++) accounts.stored.set(`account/${10_000 + id}`, `${id}`);
  return { accounts, pages: valuePages(accounts, "account/", await accounts.history.end()) };
}

test.each([0, 1, 256, 768, 2_000])("each of %i objects is read once, in order", async (count) => {
  const { accounts, pages } = await filled(count);
  const read = [];
  for await (const page of pages) read.push(...page);
  expect(read).toEqual([...accounts.stored]);
});

test("only a few pages are read ahead, and a failed one is reported in its turn", async () => {
  const { accounts, pages } = await filled(5_000);
  const valuesAt = vi.spyOn(accounts.history, "valuesAt");
  valuesAt.mockResolvedValueOnce(new Map()).mockRejectedValue(new Error("no replica"));
  expect((await pages.next()).value).toHaveLength(256);
  await new Promise(setImmediate);
  expect(valuesAt).toHaveBeenCalledTimes(3);
  await expect(pages.next()).rejects.toThrow("no replica");
});
