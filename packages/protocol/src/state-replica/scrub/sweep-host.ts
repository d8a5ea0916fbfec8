/**
 * Runs a scrub's reader over in-memory records, for the simulator and tests. A real server runs the same reader in a
 * thread.
 */
import type { Slot } from "@redoubt/shared";
import type { Hasher, RecordNumber } from "../../core.ts";
import type { ByteRange } from "../storage/snapshot-format.ts";
import { type Stretch, type SweepEvent, SweepReader, type SweepStep } from "./sweep-reader.ts";
import type { StateReplicaDurable, SweepEffect } from "../types.ts";

/** Small, so that a journal of a few hundred records has many ranges. */
const STRETCH_RECORDS = 32;

type ReadBytes = (slot: Slot, range: ByteRange) => Uint8Array | undefined;

export class SweepHost {
  readonly #hasher: Hasher;
  /** Returns undefined for a corrupt record. */
  readonly #read: (number: RecordNumber) => StateReplicaDurable | undefined;
  readonly #readBytes: ReadBytes;
  #reader: SweepReader | undefined;
  #sweep = 0;

  constructor(
    hasher: Hasher,
    read: (number: RecordNumber) => StateReplicaDurable | undefined,
    readBytes: ReadBytes = () => undefined,
  ) {
    this.#readBytes = readBytes;
    this.#hasher = hasher;
    this.#read = read;
  }

  /** Returns undefined if the command has no result. */
  order({ sweep, order }: SweepEffect): SweepEvent | undefined {
    if (order.kind === "begin") {
      this.#sweep = sweep;
      this.#reader = new SweepReader(this.#hasher, order.plan);
    }
    if (this.#sweep !== sweep) return undefined;
    if (order.kind === "end") this.#reader = undefined;
    if (!this.#reader || order.kind === "end") return undefined;
    let step: SweepStep = this.#reader.order(order);
    while (step.kind !== "told")
      step =
        step.kind === "wants"
          ? this.#reader.take(this.stretch(step.from, step.through))
          : this.#reader.takeBytes(this.#readBytes(step.slot, step));
    return step.news;
  }

  stretch(first: RecordNumber, through: RecordNumber): Stretch {
    const next = Math.min(through, first + STRETCH_RECORDS);
    const records = Array.from({ length: next - first }, (_, index) => this.#read(first + index));
    const damaged = records.flatMap((record, index) => (record ? [] : [first + index]));
    return { first, next, bytes: 0, damaged, recordAt: (number) => records[number - first] };
  }
}
