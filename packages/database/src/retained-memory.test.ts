/** Prisma keeps the values of statements in places that no setting limits. */
import { Session } from "node:inspector/promises";
import { expect, onTestFinished, test } from "vitest";
import { openManagerStore } from "./manager/store.ts";
import { openMasterStore } from "./master/client.ts";
import { batch } from "./testing/master-batches.test-support.ts";
import { usePostgres } from "./testing/postgres.test-support.ts";

const postgres = usePostgres();
const MEGABYTE = 1_000_000;

async function liveBytes(): Promise<number> {
  const session = new Session();
  session.connect();
  await session.post("HeapProfiler.collectGarbage");
  await new Promise(setImmediate);
  session.disconnect();
  return process.memoryUsage().heapUsed;
}

/** The growth during the second half of the writes. */
async function growthOf(count: number, write: (number: number) => Promise<unknown>): Promise<number> {
  let before = 0;
  for (let number = 1; number <= count; number++) {
    await write(number);
    if (number === count / 2) before = await liveBytes();
  }
  return (await liveBytes()) - before;
}

test("the manager does not keep every state of an incident that it has saved", async () => {
  const store = openManagerStore(await postgres.database("manager"));
  onTestFinished(store.close);
  const at = new Date(0);
  const growth = await growthOf(40, (value) => {
    const saved = [
      { id: "1", state: { held: String(value % 10).repeat(MEGABYTE / 2 + value) }, openedAt: at, closedAt: null },
    ];
    return store.incidentGroups.advance({ saved, removed: [], deliveries: [], cursor: { key: "cursor", value } }, at);
  });
  expect(growth).toBeLessThan(5 * MEGABYTE);
});

test("a master does not keep the rows that it has written", async () => {
  const { store, close } = openMasterStore(await postgres.database("master"));
  onTestFinished(close);
  const growth = await growthOf(12, (slot) => {
    const small = batch(BigInt(slot), BigInt(slot));
    const slots = small.slots.map((row) => ({
      ...row,
      kinds: [String(slot % 10).repeat(slot > 6 ? 2 * MEGABYTE : 1)],
    }));
    return store.applySlots({ ...small, slots });
  });
  expect(growth).toBeLessThan(5 * MEGABYTE);
});
