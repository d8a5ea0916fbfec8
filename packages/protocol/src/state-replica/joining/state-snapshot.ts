/**
 * Writes a snapshot from the rows of a replica's store, for a replica that joins. The format is that of the horizon's
 * snapshot, but the versions are in the order of their names, and name no execution server. Its host reads and writes.
 */
import type { Slot, SnapshotName } from "@redoubt/shared";
import type { Hasher } from "../../core.ts";
import { PartWriter } from "../horizon/part-writer.ts";
import type { ChainHeads } from "../scrub/sweep.ts";
import { encodeManifest, RUN_BYTES } from "../storage/snapshot-format.ts";
import { snapshotVersionOf } from "../storage/row-conversions.ts";

export interface StateSnapshotPlan {
  readonly slot: Slot;
  readonly heads: ChainHeads;
  /** Of the rows that hold the objects. */
  readonly prefix: string;
}

export interface FileWrite {
  readonly offset: number;
  readonly bytes: Uint8Array;
}

export class StateSnapshot {
  readonly #hasher: Hasher;
  readonly #plan: StateSnapshotPlan;
  readonly #file: PartWriter;

  constructor(hasher: Hasher, plan: StateSnapshotPlan) {
    this.#hasher = hasher;
    this.#plan = plan;
    this.#file = new PartWriter(hasher);
  }

  /** Takes the next rows, which must be in the order of `compareKeys`. */
  add(rows: Iterable<readonly [key: string, row: Uint8Array]>): FileWrite | undefined {
    for (const [key, row] of rows) this.#file.add(snapshotVersionOf(key.slice(this.#plan.prefix.length), row));
    return this.#file.takeUnwritten(RUN_BYTES);
  }

  finish(): { readonly writes: readonly FileWrite[]; readonly snapshot: SnapshotName } {
    this.#file.endPart();
    const rest = this.#file.takeUnwritten(1);
    const { parts, fingerprints, end } = this.#file;
    const { slot, heads } = this.#plan;
    const bytes = encodeManifest(slot, { heads, parts, fingerprints });
    return {
      writes: [...(rest ? [rest] : []), { offset: end, bytes }],
      snapshot: { slot, digest: this.#hasher.sha256(bytes), bytes: end + bytes.length, manifestBytes: bytes.length },
    };
  }
}
