/**
 * The in-memory part of L2. Replies of reads are many and large, and a read can simply run again. So they have a small
 * budget of their own, which keeps checkpoints short and leaves the room to the replies of writes.
 */
import type { ByteReader, ByteWriter, RequestId } from "@redoubt/shared";
import type { Hasher } from "../../core.ts";
import { type VerifiedEntry, VerifiedLog, type VerifiedSearch } from "./verified-log.ts";

const WRITES_BYTES_MAX = 128 * 1024 * 1024;
export const READS_BYTES_MAX = 8 * 1024 * 1024;
const ENTRIES_MAX = 10_000_000;

export class ReplyCache {
  readonly #reads: VerifiedLog;
  readonly #writes: VerifiedLog;
  readonly #sizeMax: number;

  constructor(hasher: Hasher, sizeMax: number) {
    this.#reads = new VerifiedLog(hasher);
    this.#writes = new VerifiedLog(hasher);
    this.#sizeMax = sizeMax;
  }

  get size(): number {
    return this.#reads.size + this.#writes.size;
  }

  get ofClients(): number {
    return this.#reads.ofClients + this.#writes.ofClients;
  }

  get bytes(): number {
    return this.#reads.bytes + this.#writes.bytes;
  }

  /** Newest first. */
  newest(limit: number, search?: VerifiedSearch): VerifiedEntry[] {
    const newestIn = (log: VerifiedLog): VerifiedEntry[] => log.newest(limit, search).reverse();
    const [reads, writes] = [newestIn(this.#reads), newestIn(this.#writes)];
    const isReadNewer = (): boolean => (reads.at(-1)?.at ?? -1) >= (writes.at(-1)?.at ?? -1);
    const length = Math.min(limit, reads.length + writes.length);
    return Array.from({ length }, () => (isReadNewer() ? reads : writes).pop() as VerifiedEntry);
  }

  get(requestId: RequestId): VerifiedEntry | undefined {
    return this.#writes.get(requestId) ?? this.#reads.get(requestId);
  }

  idOfKey(clientId: string, key: string): RequestId | undefined {
    const fingerprint = this.#writes.fingerprintOfKey(clientId, key);
    return this.#writes.idOfKey(clientId, key, fingerprint) ?? this.#reads.idOfKey(clientId, key, fingerprint);
  }

  add(entry: VerifiedEntry, text?: string): void {
    (entry.readOnly ? this.#reads : this.#writes).add(entry, text);
  }

  /** Evicts and returns an entry if a limit is exceeded. */
  forgetExcess(): VerifiedEntry | undefined {
    if (this.#reads.bytes > READS_BYTES_MAX) return this.#reads.forgetOldest();
    if (this.#writes.bytes > WRITES_BYTES_MAX) return this.#writes.forgetOldest();
    if (this.size <= this.#sizeMax) return undefined;
    const atOf = ({ oldest }: VerifiedLog): number => oldest?.at ?? Number.POSITIVE_INFINITY;
    return (atOf(this.#reads) < atOf(this.#writes) ? this.#reads : this.#writes).forgetOldest();
  }

  /** Evicts and returns an entry that was admitted before this time, if one of the two oldest was. */
  forgetOneBefore(admittedAt: number): VerifiedEntry | undefined {
    const isDue = ({ oldest }: VerifiedLog): boolean => oldest !== undefined && oldest.admittedAt < admittedAt;
    return [this.#writes, this.#reads].find(isDue)?.forgetOldest();
  }

  /** Replaces the bodies of these writes. Evicts and returns all reads, which can run again. */
  erase(requestIds: readonly RequestId[], bodyText: string): VerifiedEntry[] {
    for (const requestId of requestIds) this.#writes.replaceBody(requestId, bodyText);
    return Array.from({ length: this.#reads.size }, () => this.#reads.forgetOldest() as VerifiedEntry);
  }

  save(writer: ByteWriter): void {
    writer.u32(this.size);
    this.#writes.save(writer);
    this.#reads.save(writer);
  }

  restore(reader: ByteReader): void {
    reader.list(() => {
      const text = reader.text();
      this.add((JSON.parse(text) as [VerifiedEntry])[0], text);
    }, ENTRIES_MAX);
  }
}
