/**
 * Compares the state checksum that ends a replica's scrub with the masters' own at the same slot
 * (docs/internals/protocol.md §10). A mismatch is reported, and a match admits a replica that is not yet a member. A
 * slot that is forgotten or not applied here is inconclusive.
 *
 * Replicas of release 0.2.0 and older list every object's C2 instead. Only newest versions can be compared, and any
 * other makes their pass inconclusive.
 */
import { type ChecksumsMessage, type Digest, type ServerName, type Slot, ZERO_DIGEST } from "@redoubt/shared";
import type { MasterContext } from "../context.ts";
import type { VersionRow } from "../types.ts";

/** Slots whose summary is remembered. A replica that is admitted lags by far fewer. */
export const SUMMARIES_MAX = 16_384;
export const CHECKSUM_ENTRIES_MAX = 512;

/** The state after a slot. */
interface Summary {
  readonly slot: Slot;
  readonly objects: number;
  readonly checksum: Digest;
}

interface Pass {
  readonly identity: string;
  readonly pass: number;
  readonly since: Slot;
  compared: number;
  /** Entries that differ from the masters' or could not be compared. */
  unequal: number;
}

/** A pass in which nothing was wrong. */
export interface CompletedPass {
  readonly identity: string;
  readonly appliedThrough: Slot;
}

export class ChecksumAudit {
  readonly #context: MasterContext;
  readonly #passes = new Map<ServerName, Pass>();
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
    this.#passes.clear();
    this.#summaries = [];
    this.#summarize(slot);
  }

  clear(): void {
    this.#passes.clear();
  }

  /** On the primary. Returns the pass when this message ends it and everything was equal. */
  take(from: ServerName, message: ChecksumsMessage): CompletedPass | undefined {
    const { identity, pass, end } = message;
    if (end?.checksum === undefined) return this.#takeEntries(from, message);
    const { appliedThrough } = end;
    const expected = this.#summaryAt(appliedThrough);
    if (!expected) return undefined;
    if (expected.checksum === end.checksum && expected.objects === end.objects) return { identity, appliedThrough };
    this.#context.send("state-replica", from, { kind: "checksumsDiffer", pass, entries: [] });
    this.#report(
      from,
      `its checksums differ at slot ${appliedThrough} (${end.objects} of ${expected.objects} objects)`,
    );
    return undefined;
  }

  #takeEntries(from: ServerName, message: ChecksumsMessage): CompletedPass | undefined {
    const entries = message.entries.slice(0, CHECKSUM_ENTRIES_MAX);
    const pass = this.#passOf(from, message);
    const differing: { object: string; number: number; c2: Digest }[] = [];
    for (const { object, number, c2 } of entries) {
      const expected = this.#expected(object, number);
      pass.compared += 1;
      if (expected === c2) continue;
      pass.unequal += 1;
      if (expected !== undefined) differing.push({ object, number, c2: expected });
    }
    const [first] = differing;
    if (first) {
      this.#context.send("state-replica", from, { kind: "checksumsDiffer", pass: message.pass, entries: differing });
      this.#report(from, `${differing.length} of its checksums differ, the first that of ${first.object}`);
    }
    const { end } = message;
    if (!end) return undefined;
    this.#passes.delete(from);
    const objects = this.#summaryAt(pass.since)?.objects;
    const isWhole = pass.unequal === 0 && pass.compared === end.objects && objects !== undefined;
    return isWhole && end.objects >= objects
      ? { identity: pass.identity, appliedThrough: end.appliedThrough }
      : undefined;
  }

  /** Reports a corrupt copy, whatever its cause. Like other misbehaviour, it reaches users through the regulator. */
  #report(member: ServerName, reason: string): void {
    const regulator = this.#context.state.leases.get("traffic-regulator")?.server;
    const act = "corrupt-copy";
    if (regulator !== undefined)
      this.#context.send("traffic-regulator", regulator, { kind: "memberMisbehaved", member, epoch: 0, reason, act });
  }

  #passOf(from: ServerName, { identity, pass, since }: ChecksumsMessage): Pass {
    const known = this.#passes.get(from);
    if (known?.pass === pass && known.identity === identity) return known;
    const begun = { identity, pass, since, compared: 0, unequal: 0 };
    this.#passes.set(from, begun);
    return begun;
  }

  /** Undefined for any version but the newest. */
  #expected(object: string, number: number): Digest | undefined {
    const head = this.#context.state.heads.get(object);
    return head?.number === number ? head.c2 : undefined;
  }

  /** Undefined if the slot is forgotten or not applied yet. */
  #summaryAt(slot: Slot): Summary | undefined {
    return slot > this.#context.applied ? undefined : this.#summaries.findLast((summary) => summary.slot <= slot);
  }
}
