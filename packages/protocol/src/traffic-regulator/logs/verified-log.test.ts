import { ByteReader, ByteWriter, matchesLogFilter, type RequestId } from "@redoubt/shared";
import { expect, test } from "vitest";
import { nodeHasher } from "../../testing/hasher.test-support.ts";
import { READS_BYTES_MAX, ReplyCache } from "./reply-cache.ts";
import { type VerifiedEntry, VerifiedLog } from "./verified-log.ts";

/** Each ID prefix is shared by ten entries. */
const entries = Array.from(
  { length: 400 },
  (_, number): VerifiedEntry => ({
    requestId: `${String(number % 40).padStart(13, "0")}${String(number).padStart(51, "0")}` as RequestId,
    clientId: `client-${number % 2}`,
    key: `key-${number >> 1}`,
    operation: "transfer",
    status: 200,
    bodyText: `"${"ä😀\uD800".repeat(number % 50 === 0 ? 3_000 : 1)}"`,
    admittedAt: number,
    at: number + 1,
  }),
);

function logOf(added: readonly VerifiedEntry[], forgotten = 0): VerifiedLog {
  const log = new VerifiedLog(nodeHasher);
  for (const [index, entry] of added.entries()) {
    log.add(entry);
    if (index < forgotten) expect(log.forgetOldest()).toEqual(entry);
  }
  return log;
}

function saved(log: VerifiedLog): Uint8Array {
  const writer = new ByteWriter().u32(log.size);
  log.save(writer);
  return writer.finish();
}

test.each([0, 1, 63, 64, 65, 399, 400])(
  "with %i evicted the others are found by id and by key, after a checkpoint too",
  (forgotten) => {
    const log = logOf(entries, forgotten);
    const restored = new ReplyCache(nodeHasher, 1_000);
    restored.restore(new ByteReader(saved(log)));
    const expected = entries.map((entry, index) => (index < forgotten ? undefined : entry));
    for (const each of [log, restored]) {
      expect(entries.map(({ requestId }) => each.get(requestId))).toEqual(expected);
      expect(entries.map(({ clientId, key }) => each.idOfKey(clientId, key))).toEqual(
        expected.map((entry) => entry?.requestId),
      );
      expect(each.newest(3)).toEqual(entries.slice(forgotten).slice(-3).reverse());
      expect(each.bytes).toBe(saved(log).length - 4);
    }
    expect(log.oldest).toEqual(entries[forgotten]);
  },
);

test("a search by client finds its newest entries across pages, but none that was forgotten or of a client with the same hash", () => {
  const log = new VerifiedLog(nodeHasher);
  // "an" and "c0" have the same tag.
  const clients = ["an", "c0", "shop"];
  const entries = Array.from({ length: 300 }, (_, at) => ({
    requestId: String(at).padEnd(63, "a").padStart(64, "0") as RequestId,
    clientId: at === 5 || at === 70 ? "rare" : (clients[at % 3] as string),
    key: `k${at}`,
    operation: "deposit",
    status: 200,
    bodyText: "{}",
    admittedAt: at,
    at,
  }));
  for (const entry of entries) log.add(entry);
  for (let forgotten = 0; forgotten < 10; forgotten++) log.forgetOldest();
  for (const client of [...clients, "rare", "nobody"]) {
    const expected = entries
      .slice(10)
      .filter(({ clientId }) => clientId === client)
      .reverse();
    expect(log.newest(500, { clientId: client })).toEqual(expected);
    expect(log.newest(3, { clientId: client })).toEqual(expected.slice(0, 3));
  }
});

test("a search by operation, status, time and duration finds what the filter describes", () => {
  const log = new VerifiedLog(nodeHasher);
  const all = entries.map((entry, at) => ({
    ...entry,
    operation: ["an", "c0", "pay"][at % 3] as string,
    status: [200, 200, 409, 422, 201][at % 5] as number,
    admittedAt: 1_000 + at - (at % 7),
    at: 1_000 + at,
  }));
  for (const entry of all) log.add(entry);
  for (let forgotten = 0; forgotten < 10; forgotten++) log.forgetOldest();
  const kept = all.slice(10).reverse();
  const filters = [
    { operation: "an" },
    { status: "4xx" },
    { status: "409", operation: "pay", from: 1_064, to: 1_300 },
    { from: 0, to: 1_012 },
    { durationMsMin: 6 },
  ];
  for (const filter of filters) {
    const expected = kept.filter((each) =>
      matchesLogFilter(filter, { ...each, durationMs: each.at - each.admittedAt }),
    );
    expect(expected).not.toEqual([]);
    expect(log.newest(1_000, filter)).toEqual(expected);
  }
  expect([log.newest(9, { to: 1_010 }), log.newest(9, { from: 9_000 })]).toEqual([[], []]);
});

test("large replies of reads evict each other and no write, and both kinds are listed and saved together", () => {
  const cache = new ReplyCache(nodeHasher, 1_000);
  const bodyText = "x".repeat(READS_BYTES_MAX / 10);
  const added = entries
    .slice(1, 41)
    .map((entry, at) => (at % 2 ? { ...entry, bodyText, readOnly: true as const } : entry));
  const evicted = added.flatMap((entry) => {
    cache.add(entry);
    return cache.forgetExcess() ?? [];
  });
  expect(evicted.map(({ at, readOnly }) => readOnly && at)).toEqual([3, 5, 7, 9, 11, 13, 15, 17, 19, 21, 23]);
  const writer = new ByteWriter();
  cache.save(writer);
  const restored = new ReplyCache(nodeHasher, 1_000);
  restored.restore(new ByteReader(writer.finish()));
  const kept = added.map(({ at }) => at).filter((at) => !evicted.some((entry) => entry.at === at));
  expect(restored.newest(100).map(({ at }) => at)).toEqual(kept.reverse());
});
