/**
 * Compares the state checksum that ends a replica's scrub with the masters' own at the same slot
 * (docs/internals/protocol.md §10). A mismatch is reported, and a match admits a replica that is not yet a member. A
 * slot that is forgotten or not applied here is inconclusive.
 */
import { type ChecksumsMessage, type Digest, type ServerName, type Slot, ZERO_DIGEST } from "@redoubt/shared";
import type { MasterContext } from "../context.ts";
import type { VersionRow } from "../types.ts";

/** Slots whose summary is remembered. A replica that is admitted lags by far fewer. */
export const SUMMARIES_MAX = 16_384;

/** The state after a slot. */
interface Summary {
  readonly slot: Slot;
  readonly objects: number;
  readonly checksum: Digest;
}

/** A pass in which nothing was wrong. */
export interface CompletedPass {
  readonly identity: string;
  readonly appliedThrough: Slot;
}

export class ChecksumAudit {
  readonly #context: MasterContext;
  /** One for each recent slot that verified a version, ascending. */
  #summaries: Summary[] = [{ slot: 0, objects: 0, checksum: ZERO_DIGEST }];

  constructor(context: MasterContext) {
    this.#context = context;
  }

  /** After a slot was applied, on every master. */
  applied(slot: Slot, versions: readonly VersionRow[]): void {
    if (versions.length > 0) this.#summarize(slot);
  }

  #summarize(slot: Slot): void {
    const { size, checksum } = this.#context.state.heads.pack();
    this.#summaries.push({ slot, objects: size, checksum });
    if (this.#summaries.length > SUMMARIES_MAX) this.#summaries.splice(0, SUMMARIES_MAX / 4);
  }

  /** Called when a checkpoint or snapshot has replaced the state with that after this slot. */
  restored(slot: Slot): void {
    this.#summaries = [];
    this.#summarize(slot);
  }

  /** On the primary. Returns the pass if everything was equal. */
  take(from: ServerName, { identity, appliedThrough, objects, checksum }: ChecksumsMessage): CompletedPass | undefined {
    const expected = this.#summaryAt(appliedThrough);
    if (!expected) return undefined;
    if (expected.checksum === checksum && expected.objects === objects) return { identity, appliedThrough };
    this.#report(from, `its checksums differ at slot ${appliedThrough} (${objects} of ${expected.objects} objects)`);
    return undefined;
  }

  /** Reports a corrupt copy, whatever its cause. Like other misbehaviour, it reaches users through the regulator. */
  #report(member: ServerName, reason: string): void {
    const regulator = this.#context.state.leases.get("traffic-regulator")?.server;
    const act = "corrupt-copy";
    if (regulator !== undefined)
      this.#context.send("traffic-regulator", regulator, { kind: "memberMisbehaved", member, epoch: 0, reason, act });
  }

  /** Undefined if the slot is forgotten or not applied yet. */
  #summaryAt(slot: Slot): Summary | undefined {
    return slot > this.#context.applied ? undefined : this.#summaries.findLast((summary) => summary.slot <= slot);
  }
}
