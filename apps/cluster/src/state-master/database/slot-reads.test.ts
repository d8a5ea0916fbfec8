import type { RowsMessage } from "@redoubt/shared";
import { expect, it, vi } from "vitest";
import { SlotReads } from "./slot-reads.ts";

/** Its database answers only once `answer` is called. */
function slowMaster() {
  const { promise, resolve: answer } = Promise.withResolvers<void>();
  const read = vi.fn(async (after: number): Promise<RowsMessage> => {
    await promise;
    return { kind: "rows", after, through: after + 5, rows: [] };
  });
  const parts = { own: read, peers: read, input: vi.fn(), send: vi.fn() };
  const reads = new SlotReads(parts);
  const lookUp = (server: string, after: number, more = {}) => {
    const to = { component: "state-replica", server, ...more } as const;
    return reads.lookUp({ kind: "lookupSlots", to, after, limit: 256, source: "own" });
  };
  return { ...parts, reads, lookUp, answer, positions: () => read.mock.calls.map(([after]) => after) };
}

it("runs one lookup at a time for each follower, and for each reader of history", async () => {
  const { lookUp, answer, positions, input } = slowMaster();
  const asked = [
    ...[10, 10, 20].map((after) => lookUp("state-replica-4", after)),
    lookUp("state-replica-5", 30),
    lookUp("state-replica-4", 40, { isHistory: true }),
  ];
  answer();
  await Promise.all(asked);
  await lookUp("state-replica-4", 20);
  expect(positions()).toEqual([10, 30, 40, 20]);
  expect(input.mock.calls.map(([{ found }]) => found.through)).toEqual([15, 35, 45, 25]);
});

it("reads a range once for a peer that repeats its fetch", async () => {
  const { reads, answer, positions, send } = slowMaster();
  const asked = [10, 10, 20].map((after) => reads.serve("state-master-2", after));
  answer();
  await Promise.all(asked);
  expect(positions()).toEqual([10, 20]);
  expect(send.mock.calls.map(([, { after }]) => after)).toEqual([10, 20]);
});
