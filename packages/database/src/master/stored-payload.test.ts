import pg from "pg";
import { expect, onTestFinished, test } from "vitest";
import { batch, slotRow } from "../testing/master-batches.test-support.ts";
import { provideMasterStores } from "../testing/master-stores.test-support.ts";
import type { StoredSlot } from "./rows.ts";

const newStore = provideMasterStores();
const textOf = (slot: bigint) => `decisions of slot ${slot} `.repeat(500);
const textsOf = (rows: readonly StoredSlot[]) => rows.map(({ payload }) => Buffer.from(payload).toString());

async function filled(through: bigint, payloadOf = (slot: bigint) => Buffer.from(textOf(slot))) {
  const { store, url } = await newStore();
  const given = batch(1n, through);
  await store.applySlots({ ...given, slots: given.slots.map((row) => ({ ...row, payload: payloadOf(row.slot) })) });
  const client = new pg.Client({ connectionString: url });
  await client.connect();
  onTestFinished(() => client.end());
  return { store, client };
}

test("large payloads are stored compressed, and every reader gets the original bytes", async () => {
  const { store, client } = await filled(3n);
  const { rows } = await client.query(`SELECT max(octet_length("payload")) AS bytes FROM "DecidedSlot"`);
  expect(rows[0].bytes).toBeLessThan(500);
  expect(textsOf(await store.slotsAfter(1n, 5))).toEqual([textOf(2n), textOf(3n)]);
  expect(await store.payloadBytesAfter(1n, 5)).toEqual([10_000, 10_000]);
  expect(textsOf(await store.objectHistory("account/2", 5))).toEqual([textOf(2n)]);
  expect(textsOf(await store.requestOutcome(slotRow(1n).requestPrefixes[0] ?? 0n))).toEqual([textOf(1n)]);
  expect(textsOf(await store.searchSlots({ limit: 1 }))).toEqual([textOf(3n)]);
});

test("a master with the plain rows of formats 1 to 6 reads, compares and reduces as one with compressed rows", async () => {
  const [older, newer] = [await filled(100n), await filled(100n)];
  for (let slot = 1n; slot <= 40n; slot++)
    await older.client.query(`UPDATE "DecidedSlot" SET "payload" = $1 WHERE "slot" = $2`, [
      Buffer.from(textOf(slot)),
      slot,
    ]);
  expect(await older.store.digest()).toEqual(await newer.store.digest());
  expect(await older.store.payloadBytesAfter(0n, 100)).toEqual(await newer.store.payloadBytesAfter(0n, 100));
  for (const { store } of [older, newer]) {
    await store.reduceOldest(new Date(), ({ payload }) => payload.subarray(0, 19));
    expect(textsOf(await store.slotsAfter(0n, 1))).toEqual(["decisions of slot 1"]);
  }
  expect(await older.store.retention()).toEqual(await newer.store.retention());
});

test("a flipped bit in any part of a compressed payload shows in the digest, and the row is not passed on", async () => {
  const { store, client } = await filled(1n);
  const sound = await store.digest();
  const flip = (byte: number) =>
    client.query(`UPDATE "DecidedSlot" SET "payload" = set_byte("payload", $1, get_byte("payload", $1) # 2)`, [byte]);
  for (const byte of [0, 1, 32, 33, 64, 65, 68, 69, 90]) {
    await flip(byte);
    expect((await store.digest()).tables.DecidedSlot, `byte ${byte}`).not.toBe(sound.tables.DecidedSlot);
    await expect(store.slotsAfter(0n, 1)).rejects.toThrow("the payload of slot 1 is damaged");
    await flip(byte);
  }
  expect(await store.digest()).toEqual(sound);
});

test("a small payload that begins like a compressed one is unchanged", async () => {
  const { store } = await filled(1n, () => Buffer.from([0xc1, 7]));
  expect((await store.slotsAfter(0n, 1)).map(({ payload }) => [...payload])).toEqual([[0xc1, 7]]);
});
