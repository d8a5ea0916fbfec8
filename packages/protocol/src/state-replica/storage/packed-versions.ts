/**
 * A second cache of verified versions, by their row in the object table (ADR 0009). A version takes its value's bytes
 * and about 60 more, outside the JavaScript heap, so ten times as many small objects fit as in the first cache. Pages
 * are filled in turn, and the oldest is overwritten.
 */
import { ByteReader, ByteWriter, type Digest, type VersionWrite } from "@redoubt/shared";
import type { Row } from "./object-table.ts";

/** What the object table lacks of a version. */
export type PackedVersion = Pick<VersionWrite, "number" | "parent" | "bytes">;

const PAGES = 64;
/** The version number, the parent's epoch and C1, and the value's length. */
const OVERHEAD_BYTES = 44;
const NOWHERE = 0;

interface Page {
  readonly bytes: Uint8Array;
  rows: Row[];
}

export class PackedVersions {
  readonly #pageBytes: number;
  readonly #pages: Page[] = [];
  /** By row: one more than the offset of its entry, counted through all pages. */
  #places = new Uint32Array(0);
  #current = 0;
  #used = 0;

  constructor(bytesMax: number) {
    this.#pageBytes = Math.floor(bytesMax / PAGES);
  }

  /** Undefined unless exactly this version is here. */
  get(row: Row, number: number): PackedVersion | undefined {
    const reader = this.#readerOf(row, number);
    if (!reader) return undefined;
    const parent = { number: number - 1, epoch: reader.u32(), c1: reader.digest() as Digest };
    return { number, parent, bytes: reader.text() };
  }

  /** Does nothing if the version is here already, or is larger than a page. */
  set(row: Row, { number, parent, bytes }: PackedVersion): void {
    if (OVERHEAD_BYTES + bytes.length > this.#pageBytes || this.#readerOf(row, number)) return;
    const writer = new ByteWriter(OVERHEAD_BYTES + 3 * bytes.length, "brief");
    const entry = writer.u32(number).u32(parent.epoch).digest(parent.c1).text(bytes).finish();
    if (entry.length <= this.#pageBytes) this.#append(row, entry);
    writer.giveBack();
  }

  /** Positioned after the version number. */
  #readerOf(row: Row, number: number): ByteReader | undefined {
    const place = this.#places[row] ?? NOWHERE;
    if (place === NOWHERE) return undefined;
    const { bytes } = this.#pages[this.#pageOf(place)] as Page;
    const reader = new ByteReader(bytes.subarray((place - 1) % this.#pageBytes));
    return reader.u32() === number ? reader : undefined;
  }

  #pageOf(place: number): number {
    return Math.floor((place - 1) / this.#pageBytes);
  }

  #append(row: Row, entry: Uint8Array): void {
    if (this.#used + entry.length > this.#pageBytes) this.#turnPage();
    this.#pages[this.#current] ??= { bytes: new Uint8Array(this.#pageBytes), rows: [] };
    const page = this.#pages[this.#current] as Page;
    page.bytes.set(entry, this.#used);
    page.rows.push(row);
    if (row >= this.#places.length) {
      const places = new Uint32Array(1_024 + Math.ceil(1.25 * row));
      places.set(this.#places);
      this.#places = places;
    }
    this.#places[row] = 1 + this.#current * this.#pageBytes + this.#used;
    this.#used += entry.length;
  }

  #turnPage(): void {
    this.#current = (this.#current + 1) % PAGES;
    this.#used = 0;
    const page = this.#pages[this.#current];
    if (!page) return;
    // A row may have a newer entry on another page.
    for (const row of page.rows)
      if (this.#pageOf(this.#places[row] ?? NOWHERE) === this.#current) this.#places[row] = NOWHERE;
    page.rows = [];
  }

  clear(): void {
    this.#places.fill(NOWHERE);
  }
}
