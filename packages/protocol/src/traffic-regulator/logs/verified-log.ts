/**
 * Recent replies, oldest first. Few are ever requested again, but all go into every
 * checkpoint, so each is kept in its checkpoint encoding and decoded on demand.
 */
import {
  ByteReader,
  ByteWriter,
  isManagerOperation,
  isSystemPrincipal,
  type LogFilter,
  numberInDigest,
  type RequestId,
  statusRangeOf,
} from "@redoubt/shared";
import { GENESIS_OPERATION } from "../../application-port.ts";
import type { Hasher } from "../../core.ts";
import { digestText } from "../../digests.ts";
import { RecentIndex } from "../../recent-index.ts";

export interface VerifiedEntry {
  readonly requestId: RequestId;
  readonly clientId: string;
  readonly key: string;
  readonly operation: string;
  readonly status: number;
  readonly bodyText: string;
  /** Milliseconds since 1970. */
  readonly admittedAt: number;
  readonly at: number;
  readonly readOnly?: true;
}

export type VerifiedSearch = LogFilter & { readonly clientId?: string | undefined };

const ENTRIES_PER_PAGE = 64;
/** The most hexadecimal digits that a double holds exactly. */
const FINGERPRINT_DIGITS = 13;

/** Consecutive entries, each encoded as a string that holds a one-element JSON array. */
interface Page {
  bytes: Uint8Array;
  /** Where each begins, and where the last one ends. */
  readonly offsets: number[];
  /** Three numbers for each entry, so that a search decodes only likely matches. See {@link VerifiedLog.add}. */
  readonly tags: number[];
}

export const nameOfKey = (clientId: string, key: string): string => `${clientId.length}:${clientId}${key}`;

const fingerprintOf = (digest: string): number => numberInDigest(digest, 0, FINGERPRINT_DIGITS);

const isOfClient = ({ operation, clientId }: VerifiedEntry): boolean =>
  operation !== GENESIS_OPERATION && !isSystemPrincipal(clientId);

/** A search for one of the cluster's own operations or principals finds it even so. */
export const isHiddenAsInternal = (search: VerifiedSearch, operation: string): boolean =>
  search.internal === false &&
  (search.operation ?? search.clientId) === undefined &&
  (operation === GENESIS_OPERATION || isManagerOperation(operation));

function tagOf(name: string): number {
  let tag = 0;
  for (let index = 0; index < name.length; index++) tag = (Math.imul(tag, 31) + name.charCodeAt(index)) & 0x3fffffff;
  return tag;
}

const TAGS_PER_ENTRY = 3;
const STATUSES = 1_000;
/** Small enough to share a small integer with a status. */
const operationTagOf = (operation: string): number => (tagOf(operation) % 1_000_003) * STATUSES;

export class VerifiedLog {
  readonly #hasher: Hasher;
  /** An entry has the same position in both. */
  readonly #byId = new RecentIndex();
  readonly #byKey = new RecentIndex();
  readonly #pages = new Map<number, Page>();
  #bytes = 0;
  #ofClients = 0;
  #oldest: VerifiedEntry | undefined;

  constructor(hasher: Hasher) {
    this.#hasher = hasher;
  }

  get size(): number {
    return this.#byId.size;
  }

  /** Entries that are not for the cluster's own requests. */
  get ofClients(): number {
    return this.#ofClients;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get oldest(): VerifiedEntry | undefined {
    if (this.size > 0) this.#oldest ??= this.#read(this.#byId.first);
    return this.#oldest;
  }

  /** Newest first. */
  newest(limit: number, search: VerifiedSearch = {}): VerifiedEntry[] {
    const { clientId, operation, from, to, durationMsMin = 0, idPrefix = "" } = search;
    const lowestId = fingerprintOf(idPrefix.padEnd(FINGERPRINT_DIGITS, "0"));
    const highestId = fingerprintOf(idPrefix.padEnd(FINGERPRINT_DIGITS, "f"));
    const clientTag = clientId === undefined ? undefined : tagOf(clientId);
    const operationTag = operation === undefined ? undefined : operationTagOf(operation);
    const [lowest, highest] = statusRangeOf(search.status);
    const first = from === undefined ? this.#byId.first : this.#positionAt(from);
    let position = (to === undefined ? this.#byId.first + this.size : this.#positionAt(to)) - 1;
    const found: VerifiedEntry[] = [];
    while (position >= first && found.length < limit) {
      const { tags } = this.#pageOf(position);
      const last = Math.max(first, position - (position % ENTRIES_PER_PAGE));
      for (; position >= last && found.length < limit; position--) {
        const index = (position % ENTRIES_PER_PAGE) * TAGS_PER_ENTRY;
        const outcome = tags[index + 1] as number;
        const status = outcome % STATUSES;
        if (clientTag !== undefined && tags[index] !== clientTag) continue;
        if (operationTag !== undefined && outcome - status !== operationTag) continue;
        if (status < lowest || status > highest || (tags[index + 2] as number) < durationMsMin) continue;
        if (this.#byId.numberAt(position) < lowestId || this.#byId.numberAt(position) > highestId) continue;
        const entry = this.#read(position);
        if (!entry.requestId.startsWith(idPrefix) || isHiddenAsInternal(search, entry.operation)) continue;
        if ((clientId ?? entry.clientId) === entry.clientId && (operation ?? entry.operation) === entry.operation)
          found.push(entry);
      }
    }
    return found;
  }

  /** Of the first entry at or after this time. Entries are in order of time, unless the clock was set back. */
  #positionAt(at: number): number {
    let [low, high] = [this.#byId.first, this.#byId.first + this.size];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (this.#read(middle).at < at) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  get(requestId: RequestId): VerifiedEntry | undefined {
    return this.#byId.find(fingerprintOf(requestId), (position) => {
      const entry = this.#read(position);
      return entry.requestId === requestId ? entry : undefined;
    });
  }

  idOfKey(clientId: string, key: string, fingerprint = this.fingerprintOfKey(clientId, key)): RequestId | undefined {
    return this.#byKey.find(fingerprint, (position) => {
      const entry = this.#read(position);
      return entry.clientId === clientId && entry.key === key ? entry.requestId : undefined;
    });
  }

  /** A digest, since clients choose their keys. */
  fingerprintOfKey(clientId: string, key: string): number {
    return fingerprintOf(digestText(this.#hasher, "key", nameOfKey(clientId, key)));
  }

  add(entry: VerifiedEntry, text: string = JSON.stringify([entry])): void {
    this.#byKey.add(this.fingerprintOfKey(entry.clientId, entry.key));
    const position = this.#byId.add(fingerprintOf(entry.requestId));
    if (position % ENTRIES_PER_PAGE === 0)
      this.#pages.set(position / ENTRIES_PER_PAGE, { bytes: new Uint8Array(), offsets: [0], tags: [] });
    const { clientId, operation, status, at, admittedAt } = entry;
    const durationMs = at > admittedAt ? at - admittedAt : 0;
    this.#pageOf(position).tags.push(tagOf(clientId), operationTagOf(operation) + status, durationMs);
    const writer = new ByteWriter().text(text);
    const bytes = writer.finish();
    append(this.#pageOf(position), bytes);
    this.#bytes += bytes.length;
    if (isOfClient(entry)) this.#ofClients++;
    writer.giveBack();
  }

  replaceBody(requestId: RequestId, bodyText: string): void {
    const isIt = (position: number) => (this.#read(position).requestId === requestId ? { position } : undefined);
    const { position } = this.#byId.find(fingerprintOf(requestId), isIt) ?? {};
    if (position === undefined) return;
    const page = this.#pageOf(position);
    const index = position % ENTRIES_PER_PAGE;
    const [from, through] = page.offsets.slice(index) as [number, number];
    const writer = new ByteWriter(page.bytes.length).raw(page.bytes.subarray(0, from));
    writer.text(JSON.stringify([{ ...this.#read(position), bodyText }]));
    page.bytes = writer
      .raw(page.bytes.subarray(through, page.offsets.at(-1)))
      .finish()
      .slice();
    const growth = page.bytes.length - (page.offsets.at(-1) as number);
    for (let later = index + 1; later < page.offsets.length; later++) (page.offsets[later] as number) += growth;
    this.#bytes += growth;
    this.#oldest = undefined;
  }

  /** Evicts and returns the oldest entry. */
  forgetOldest(): VerifiedEntry | undefined {
    const { oldest } = this;
    if (!oldest) return undefined;
    const position = this.#byId.first;
    this.#bytes -= this.#bytesOf(position).length;
    if (isOfClient(oldest)) this.#ofClients--;
    this.#oldest = undefined;
    this.#byId.forgetOldest();
    this.#byKey.forgetOldest();
    if ((position + 1) % ENTRIES_PER_PAGE === 0) this.#pages.delete(Math.floor(position / ENTRIES_PER_PAGE));
    return oldest;
  }

  /** Writes the entries without their number. */
  save(writer: ByteWriter): void {
    let forgotten = this.#byId.first % ENTRIES_PER_PAGE;
    for (const { bytes, offsets } of this.#pages.values()) {
      writer.raw(bytes.subarray(offsets[forgotten], offsets.at(-1)));
      forgotten = 0;
    }
  }

  #pageOf(position: number): Page {
    return this.#pages.get(Math.floor(position / ENTRIES_PER_PAGE)) as Page;
  }

  #bytesOf(position: number): Uint8Array {
    const { bytes, offsets } = this.#pageOf(position);
    const index = position % ENTRIES_PER_PAGE;
    return bytes.subarray(offsets[index], offsets[index + 1]);
  }

  #read(position: number): VerifiedEntry {
    return (JSON.parse(new ByteReader(this.#bytesOf(position)).text()) as [VerifiedEntry])[0];
  }
}

/** A page grows fourfold, and is trimmed to size when it is full. */
function append(page: Page, bytes: Uint8Array): void {
  const at = page.offsets.at(-1) as number;
  const end = at + bytes.length;
  const isFull = page.offsets.push(end) > ENTRIES_PER_PAGE;
  if (isFull || end > page.bytes.length) {
    const moved = new Uint8Array(isFull ? end : 4 * end);
    moved.set(page.bytes.subarray(0, at));
    page.bytes = moved;
  }
  page.bytes.set(bytes, at);
}
