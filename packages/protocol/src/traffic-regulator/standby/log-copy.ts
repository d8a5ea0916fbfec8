/**
 * The standby's side of log replication: decides what to request next, and assembles the parts received. It does not
 * interpret records. A part that is out of sequence is ignored and requested again.
 */
import type { Epoch, FollowLogsMessage, LogRecordsMessage, LogStateMessage } from "@redoubt/shared";

/** The next part to apply. */
type CopiedLogs =
  /** A snapshot, which replaces everything applied before. */
  | { readonly kind: "state"; readonly through: number; readonly parts: readonly Uint8Array[] }
  | { readonly kind: "records"; readonly first: number; readonly records: readonly Uint8Array[] };

export class LogCopy {
  #epoch: Epoch = 0;
  #through = 0;
  #known = 0;
  #bytes: Uint8Array | undefined;
  #offset: number | null = 0;

  /** Epoch of the lease whose logs are copied, apart from replication lag; undefined until the snapshot is complete. */
  get epoch(): Epoch | undefined {
    return this.#offset === null ? this.#epoch : undefined;
  }

  /** Replication lag: records that the primary is known to have and this copy lacks. */
  get lag(): number {
    return this.#known - this.#through;
  }

  get question(): FollowLogsMessage {
    return { kind: "followLogs", epoch: this.#epoch, through: this.#through, offset: this.#offset };
  }

  /** Restarts replication from the beginning. */
  clear(): void {
    this.#epoch = 0;
    this.#through = 0;
    this.#known = 0;
    this.#bytes = undefined;
    this.#offset = 0;
  }

  take(message: LogStateMessage | LogRecordsMessage): CopiedLogs | undefined {
    return message.kind === "logState" ? this.#takeState(message) : this.#takeRecords(message);
  }

  #takeState({ epoch, through, sizes, offset, bytes }: LogStateMessage): CopiedLogs | undefined {
    const size = sizes.reduce((sum, length) => sum + length, 0);
    if (offset === 0) {
      this.#epoch = epoch;
      this.#through = through;
      this.#known = through;
      this.#bytes = new Uint8Array(size);
      this.#offset = 0;
    }
    const collected = this.#bytes;
    if (!collected || epoch !== this.#epoch || through !== this.#through || offset !== this.#offset) return undefined;
    if (collected.length !== size || offset + bytes.length > size) return undefined;
    collected.set(bytes, offset);
    this.#offset = offset + bytes.length;
    if (this.#offset < size) return undefined;
    this.#offset = null;
    this.#bytes = undefined;
    let at = 0;
    const parts = sizes.map((length) => {
      at += length;
      return collected.subarray(at - length, at);
    });
    return { kind: "state", through, parts };
  }

  #takeRecords({ epoch, first, records, count }: LogRecordsMessage): CopiedLogs | undefined {
    if (this.#offset !== null || epoch !== this.#epoch || first !== this.#through) return undefined;
    this.#through += records.length;
    this.#known = Math.max(count, this.#through);
    return { kind: "records", first, records };
  }
}
