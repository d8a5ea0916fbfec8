import { ByteReader, ByteWriter, type RequestId } from "@redoubt/shared";
import { expect, test } from "vitest";
import { nodeHasher } from "../../testing/hasher.test-support.ts";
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
  const writer = new ByteWriter();
  log.save(writer);
  return writer.finish();
}

test.each([0, 1, 63, 64, 65, 399, 400])(
  "with %i evicted the others are found by id and by key, after a checkpoint too",
  (forgotten) => {
    const log = logOf(entries, forgotten);
    const restored = logOf([]);
    restored.restore(new ByteReader(saved(log)));
    const expected = entries.map((entry, index) => (index < forgotten ? undefined : entry));
    for (const each of [log, restored]) {
      expect(entries.map(({ requestId }) => each.get(requestId))).toEqual(expected);
      expect(entries.map(({ clientId, key }) => each.idOfKey(clientId, key))).toEqual(
        expected.map((entry) => entry?.requestId),
      );
      expect(each.newest(3)).toEqual(entries.slice(forgotten).slice(-3).reverse());
      expect(each.oldest).toEqual(entries[forgotten]);
      expect(each.bytes).toBe(saved(log).length - 4);
    }
  },
);

test("a checkpoint with many entries per string is read completely", () => {
  const writer = new ByteWriter();
  writer.list([entries.slice(0, 399), entries.slice(399)], (some) => writer.text(JSON.stringify(some)));
  const log = logOf([]);
  log.restore(new ByteReader(writer.finish()));
  expect(log.newest(1_000).reverse()).toEqual(entries);
});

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
    expect(log.newestOf(client, 500)).toEqual(expected);
    expect(log.newestOf(client, 3)).toEqual(expected.slice(0, 3));
  }
});
