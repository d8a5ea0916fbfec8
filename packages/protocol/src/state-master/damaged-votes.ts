import type { DamagedRecord } from "../core.ts";
import type { StateMasterRecord } from "./types.ts";

/** The acceptor's journal has a gap. The driver starts a new journal, which joins as a new member and catches up. */
export class DamagedVotesError extends Error {
  override readonly name = "DamagedVotesError";

  constructor(record: number) {
    super(`record ${record} of a master's journal is damaged: some of its votes may be missing`);
  }
}

/** Forgetting a vote breaks a promise, so the rest of a journal with a damaged record must not be used. */
export const intactRecords = (
  records: readonly (StateMasterRecord | DamagedRecord)[],
  first: number,
): StateMasterRecord[] =>
  records.map((record, index) => {
    if (record.kind === "damaged") throw new DamagedVotesError(first + index);
    return record;
  });
