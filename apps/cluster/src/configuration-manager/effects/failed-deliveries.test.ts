import type { OutboxEntry } from "@redoubt/application/internal";
import { expect, test } from "vitest";
import { selectFailed } from "./failed-deliveries.ts";

/** One delivery for each letter, in pages of two. `?` is not wanted. */
async function select(letters: string, seen?: string) {
  const all = [...letters].map((id) => ({ id, due: 1 }) as OutboxEntry);
  const read = async (after = "0") => {
    const end = Number(after) + 2;
    return { entries: all.slice(end - 2, end), failed: all.length, next: end < all.length ? String(end) : null };
  };
  const { pages, ...rest } = await selectFailed(read, { seen, isWanted: ({ id }) => id !== "?" });
  return { ...rest, ids: pages.flat().map(({ id }) => id) };
}

test("a preview selects the deliveries that it showed, and none that failed later", async () => {
  const { previewId } = await select("a?bc");
  expect(await select("a?bcde", previewId)).toMatchObject({ ids: ["a", "b", "c"], unwanted: 1, others: 2 });
  await expect(select("a?cde", previewId)).rejects.toThrow("changed since the preview");
  await expect(select("abc", "nonsense")).rejects.toThrow("changed since the preview");
});
