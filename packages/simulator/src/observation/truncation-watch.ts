/** Records from the masters' journals who had stored a slot when one of them truncated its log through that slot. */
import type { StateMasterRecord } from "@redoubt/protocol";
import type { ServerName, Slot } from "@redoubt/shared";
import type { Truncation } from "./observation.ts";

export class TruncationWatch {
  readonly truncations: Truncation[] = [];
  /** A master stays listed after the loss of its disk, which the others cannot foresee. */
  readonly #storedBy = new Map<Slot, Set<ServerName>>();
  #fewestVoters = Number.POSITIVE_INFINITY;

  wrote(server: ServerName, record: StateMasterRecord): void {
    if (record.kind === "accepted") {
      const { slot } = record.entry;
      this.#storedBy.set(slot, (this.#storedBy.get(slot) ?? new Set()).add(server));
    }
    const voters = votersIn(record);
    if (voters !== undefined) this.#fewestVoters = Math.min(this.#fewestVoters, voters);
    if (record.kind !== "truncated") return;
    const { through } = record;
    const storedBy = [...(this.#storedBy.get(through) ?? [])];
    this.truncations.push({ server, through, storedBy, fewestVoters: this.#fewestVoters });
  }
}

function votersIn(record: StateMasterRecord): number | undefined {
  if (record.kind === "identity") return record.members.length;
  if (record.kind === "accepted") return record.entry.masters?.seats.length;
  return "masters" in record ? record.masters.seats.length : undefined;
}
