import type { RequestId } from "@redoubt/shared";
import { expect, test } from "vitest";
import { digestText } from "../../digests.ts";
import { nodeHasher as hasher } from "../../testing/hasher.test-support.ts";
import { KeyIndex, type KeyedRequest } from "./key-index.ts";

const HOUR_MS = 3_600_000;
const WINDOW_MS = 24 * HOUR_MS;

const request = (number: number, body = "first", clientId = "alice"): KeyedRequest => ({
  clientId,
  key: `key-${number}`,
  requestId: digestText(hasher, "key", `${clientId} ${number} ${body}`) as string as RequestId,
});

function filled(count: number, spanMs: number): KeyIndex {
  const index = new KeyIndex(hasher, WINDOW_MS);
  for (let number = 0; number < count; number++) index.add(request(number), 1 + Math.floor((number * spanMs) / count));
  return index;
}

test("every key of the window is known after a checkpoint, in at most 32 bytes each", () => {
  const count = 20_000;
  const parts = filled(count, WINDOW_MS).save();
  expect(parts.reduce((bytes, { length }) => bytes + length, 0)).toBeLessThanOrEqual(32 * count);
  const index = new KeyIndex(hasher, WINDOW_MS);
  index.restore(parts);
  const uses = new Set<string>();
  for (let number = 0; number < count; number++) {
    const asked = [request(number), request(number, "second"), request(number, "first", "bob")];
    uses.add(asked.map((each) => index.useOf(each)).join());
  }
  expect([...uses]).toEqual(["same-request,other-request,unused"]);
});

test("a key is kept for its window, and for one more hour at most", () => {
  const index = filled(72 * 4, 3 * WINDOW_MS);
  const useAt = (hoursAgo: number) => index.useOf(request(72 * 4 - 1 - 4 * hoursAgo));
  expect([useAt(24), useAt(25)]).toEqual(["same-request", "unused"]);
  index.forgetBefore(3 * WINDOW_MS);
  expect(index.size).toBe(0);
});

test("later keys do not change a checkpoint that is still being written", () => {
  const index = filled(10, 2 * HOUR_MS);
  const parts = index.save();
  const before = parts.map((part) => [...part]);
  index.add(request(10), 2 * HOUR_MS);
  index.add(request(11), 1);
  expect(parts.map((part) => [...part])).toEqual(before);
});
