/**
 * Buffers rows until this master's database confirms them, and emits them again after a restart. The buffer is bounded:
 * rows that were dropped, or precede a snapshot, must be copied from a peer's database (`after`). The primary
 * applies backpressure before a row is dropped that no database has.
 */
import type { Slot } from "@redoubt/shared";
import { MASTER_TIMES } from "./context.ts";
import { type PackedVersions, packVersions, unpackVersions } from "./packed-versions.ts";
import type { Paxos } from "./paxos/index.ts";
import type { ApplyEffect } from "./types.ts";

/** Of the rows not yet confirmed. */
const WEIGHT_MAX = 50_000;
/** New rows are buffered for a database that has at most this many slots left to copy from a peer. */
const NEAR_SLOTS = 2_048;

export interface PackedRows {
  readonly after: Slot;
  readonly last: Slot;
  readonly rows: readonly (ApplyEffect & { readonly packed: PackedVersions })[];
}

export const packRow = (row: ApplyEffect): PackedRows["rows"][number] => ({
  ...row,
  rows: { ...row.rows, versions: [] },
  packed: packVersions(row.rows.versions),
});

/** A summary takes up to four times its length once it is decoded. */
const SUMMARY_BYTES_PER_WEIGHT = 256;

/** A slot's memory, in units of about a kilobyte. Long names and requests without versions count by their bytes. */
export function weightOf({ decisions, rows }: ApplyEffect): number {
  let [entries, bytes] = [decisions.length + rows.dead.length, 0];
  for (const decision of decisions) {
    if (decision.kind === "verified") bytes += decision.summary?.length ?? 0;
    else if (decision.kind === "settled") entries += decision.survivors.length;
  }
  return entries + Math.max(rows.versions.length, Math.floor(bytes / SUMMARY_BYTES_PER_WEIGHT));
}

export class RowBacklog {
  /** Rows up to this slot are not buffered. The database has them, or must copy them from a peer. */
  after: Slot = 0;
  /** Slot of the newest row, confirmed or not. */
  last: Slot = 0;
  /** The last slot that the database confirmed; undefined while it is down or if there is none. */
  confirmed: Slot | undefined;
  readonly #isKept: boolean;
  readonly #nearSlots: number;
  readonly #lagSlotsMax: number;
  #rows: ApplyEffect[] = [];
  #weight = 0;
  #wasCopying = false;

  /** `isKept` is true if there is a database to confirm rows. */
  constructor(isKept: boolean, nearSlots: number = NEAR_SLOTS, lagSlotsMax: number = MASTER_TIMES.lagSlotsMax) {
    this.#lagSlotsMax = lagSlotsMax;
    this.#isKept = isKept;
    this.#nearSlots = nearSlots;
  }

  /** True when the database lacks rows that only a peer's database can give. While it is down, as last known. */
  get isCopying(): boolean {
    return this.confirmed === undefined ? this.#wasCopying : this.confirmed < this.after;
  }

  /** True if the database is down, or has yet to copy the rows after this slot. */
  lacks(slot: Slot): boolean {
    return this.confirmed === undefined || (this.isCopying && this.confirmed <= slot);
  }

  get unconfirmed(): number {
    return this.#rows.length;
  }

  /**
   * On the primary: true if a majority of the databases lags too far, or half of the buffer holds rows that they lack.
   * While its own database is down, only the rows that no database has count.
   */
  needsBackpressure(paxos: Pick<Paxos<unknown>, "lag" | "decidedThrough" | "appliedByAny">): boolean {
    const { lag } = paxos;
    if (lag > this.#lagSlotsMax) return true;
    if (lag <= 0 || this.#weight < WEIGHT_MAX / 2) return false;
    const slot = this.confirmed === undefined ? paxos.appliedByAny : paxos.decidedThrough - lag;
    let weight = 0;
    for (let at = this.#rows.length - 1; (this.#rows[at]?.slot ?? slot) > slot; at--)
      weight += weightOf(this.#rows[at] as ApplyEffect);
    return weight >= WEIGHT_MAX / 2;
  }

  add(row: ApplyEffect): void {
    this.last = row.slot;
    if (!this.#isKept) {
      this.after = row.slot;
      return;
    }
    this.#rows.push(row);
    this.#weight += weightOf(row);
    while (this.#weight > WEIGHT_MAX && this.#rows.length > 1) this.#drop();
  }

  confirm(slot: Slot | undefined): void {
    this.#wasCopying = this.isCopying;
    this.confirmed = slot;
    if (slot !== undefined) this.#dropThrough(slot);
  }

  /**
   * A majority's databases have the rows through this slot, so a long copy from them can bring those too. Near its
   * end the target stops moving, or the copy might never reach it.
   */
  leaveToCopy(slot: Slot): void {
    if (this.confirmed !== undefined && this.confirmed + this.#nearSlots < this.after) this.#dropThrough(slot);
  }

  #dropThrough(slot: Slot): void {
    while (this.#rows[0] !== undefined && this.#rows[0].slot <= slot) this.#drop();
  }

  #drop(): void {
    const row = this.#rows.shift() as ApplyEffect;
    this.#weight -= weightOf(row);
    this.after = row.slot;
  }

  pack(): PackedRows {
    return { after: this.after, last: this.last, rows: this.#rows.map(packRow) };
  }

  /** Returns the rows to emit again. */
  load({ after, last, rows }: PackedRows): readonly ApplyEffect[] {
    this.after = after;
    this.last = last;
    this.#rows = rows.map(({ packed, ...row }) => ({
      ...row,
      rows: { ...row.rows, versions: unpackVersions(packed) },
    }));
    this.#weight = this.#rows.reduce((weight, row) => weight + weightOf(row), 0);
    return this.#rows;
  }

  /**
   * Continues from a peer's snapshot. It brings the rows that the peer had buffered, because they may be in no database
   * yet. Returns those that this master has not emitted.
   */
  install(packed: PackedRows): readonly ApplyEffect[] {
    const { last } = this;
    const rows = this.load(packed).filter(({ slot }) => slot > last);
    this.#wasCopying ||= last < this.after;
    if (this.confirmed !== undefined) this.#dropThrough(this.confirmed);
    return rows;
  }
}
