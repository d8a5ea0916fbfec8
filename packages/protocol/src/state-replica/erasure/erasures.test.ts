import type { Batch } from "@redoubt/shared";
import { expect, test } from "vitest";
import type { Replica, Step } from "../context.ts";
import { Erasures } from "./erasures.ts";

test.each([
  ["a copy with the last erasure's proof", { proof: 2, records: [5], last: 20 }, 2],
  ["a copy with an earlier erasure's proof", { proof: 1, records: [5], last: 20 }, 0],
  ["a copy that may belong to a record before or after the last decision", { records: [25, 15], last: 20 }, 0],
  ["any copy, if a snapshot has replaced the last decision", { records: [25], last: 0 }, 0],
] as [string, { proof?: number; records: number[]; last: number }, number][])(
  "a repair with %s leaves the right number of erasures finished",
  (_, { proof, records, last }, done) => {
    const erasures = new Erasures();
    erasures.noteDecided(2, last);
    erasures.noteDone(2);
    const replica = { journal: { next: 30 } } as Replica;
    const batch = [{ erasure: proof && { number: proof } }] as unknown as Batch;
    erasures.doubt(replica, { now: 0, effects: [] } as unknown as Step, batch, records);
    expect([erasures.done, replica.journal.next]).toEqual([done, done === 0 ? 31 : 30]);
  },
);
