/** The acceptor's journal has a gap. The driver starts a new journal, which joins as a new member and catches up. */
export class DamagedVotesError extends Error {
  override readonly name = "DamagedVotesError";

  constructor(record: number) {
    super(`record ${record} of a master's journal is damaged: some of its votes may be missing`);
  }
}
