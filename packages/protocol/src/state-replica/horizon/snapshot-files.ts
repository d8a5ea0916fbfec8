/** Reads and writes snapshot files through the driver, with a callback for each answer, and serves them to peers. */
import type { FetchSnapshotBytesMessage, ServerName, Slot } from "@redoubt/shared";
import { put, send } from "../../core.ts";
import type { Step } from "../context.ts";
import type { JournalBase } from "../storage/snapshot.ts";
import type { ByteRange } from "../storage/snapshot-format.ts";

/** The most that one message carries. It exceeds the largest part. */
export const RANGE_BYTES_MAX = 2 * 1024 * 1024;

/** `bytes` is undefined if the operation failed, and empty after a write. */
type Done = (step: Step, bytes: Uint8Array | undefined) => void;

export class SnapshotFiles {
  readonly #waiting = new Map<number, Done>();
  readonly #serving = new Set<ServerName>();
  #tokens = 0;

  #tokenFor(done: Done): number {
    this.#waiting.set(++this.#tokens, done);
    return this.#tokens;
  }

  read(step: Step, slot: Slot, { offset, length }: ByteRange, done: Done): void {
    put(step, { kind: "readSnapshot", slot, offset, length, token: this.#tokenFor(done) });
  }

  write(step: Step, slot: Slot, offset: number, bytes: Uint8Array, done: Done): void {
    put(step, { kind: "writeSnapshot", slot, offset, bytes, token: this.#tokenFor(done) });
  }

  commit(step: Step, base: JournalBase, done: Done): void {
    put(step, { kind: "commitSnapshot", base, token: this.#tokenFor(done) });
  }

  done(step: Step, token: number, bytes: Uint8Array | undefined): void {
    const done = this.#waiting.get(token);
    this.#waiting.delete(token);
    done?.(step, bytes);
  }

  /** One read at a time for each peer. The receiver checks the bytes. */
  serve(step: Step, to: ServerName, { slot, offset, length }: FetchSnapshotBytesMessage): void {
    if (length > RANGE_BYTES_MAX || this.#serving.has(to)) return;
    this.#serving.add(to);
    this.read(step, slot, { offset, length }, (later, bytes) => {
      this.#serving.delete(to);
      if (bytes) put(later, send("state-replica", to, { kind: "snapshotBytes", slot, offset, bytes }));
    });
  }
}
