/**
 * State that managers hand to each other through their database. It holds passwords and node records, so it is encrypted
 * and authenticated with a key derived from the authority's: the database's administrators can neither read nor forge it.
 */
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import type { LeaseStore, StateRow } from "@redoubt/database";

const CIPHER = "aes-256-gcm";
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const RETRY_MS = 200;
const SAVE_TIMEOUT_MS = 10_000;

const keyOf = (secret: string): Buffer => Buffer.from(hkdfSync("sha256", secret, "", "redoubt manager state 1", 32));

export class StateSeal {
  readonly #key: Buffer;
  readonly #keys: readonly Buffer[];

  /** @param others also open the state, during a rotation */
  constructor(secret: string, ...others: readonly string[]) {
    this.#key = keyOf(secret);
    this.#keys = [this.#key, ...others.map(keyOf)];
  }

  seal(name: string, text: string): Buffer {
    const nonce = randomBytes(NONCE_BYTES);
    const cipher = createCipheriv(CIPHER, this.#key, nonce).setAAD(Buffer.from(name));
    return Buffer.concat([nonce, cipher.update(text, "utf8"), cipher.final(), cipher.getAuthTag()]);
  }

  open(name: string, sealed: Buffer): string {
    for (const key of this.#keys) {
      try {
        const cipher = createDecipheriv(CIPHER, key, sealed.subarray(0, NONCE_BYTES), { authTagLength: TAG_BYTES });
        cipher.setAAD(Buffer.from(name)).setAuthTag(sealed.subarray(-TAG_BYTES));
        return Buffer.concat([cipher.update(sealed.subarray(NONCE_BYTES, -TAG_BYTES)), cipher.final()]).toString(
          "utf8",
        );
      } catch {
        // It may be sealed with the next key.
      }
    }
    throw new Error(
      `the manager state "${name}" in the database is damaged or belongs to another cluster, or this host has missed a rotation`,
    );
  }
}

export interface WriterParts {
  readonly name: string;
  readonly epoch: number;
  readonly store: Pick<LeaseStore, "save">;
  readonly seal: StateSeal;
  /** Gets each row before the database does. */
  readonly onSaving?: (row: StateRow) => void;
  /** Saving has failed for ten seconds. The manager must stop, because it could not hand over what it decides. */
  readonly onFailure: (reason: string) => void;
}

/** Saves one value. Of the values that are set during a save, only the last is saved next. */
export class StateWriter {
  readonly #parts: WriterParts;
  #text = "";
  #revision = 0;
  #savedRevision = 0;
  #isSaving = false;
  #waiting: { readonly revision: number; readonly run: () => void }[] = [];

  constructor(parts: WriterParts) {
    this.#parts = parts;
  }

  save(text: string): void {
    if (text === this.#text) return;
    this.#text = text;
    this.#revision++;
    if (!this.#isSaving) void this.#saveAll();
  }

  /** Runs the function once everything set so far is committed, at once if it is. Functions run in order. */
  afterSave(run: () => void): void {
    if (this.#savedRevision === this.#revision && this.#waiting.length === 0) run();
    else this.#waiting.push({ revision: this.#revision, run });
  }

  saved(): Promise<void> {
    return new Promise((resolve) => this.afterSave(resolve));
  }

  async #saveAll(): Promise<void> {
    const { name, epoch, store, seal, onSaving, onFailure } = this.#parts;
    this.#isSaving = true;
    // Changes often come in bursts within one turn of the event loop.
    await Promise.resolve();
    for (let progressAt = performance.now(); this.#savedRevision < this.#revision;) {
      const revision = this.#revision;
      try {
        const content = seal.seal(name, this.#text);
        onSaving?.({ stamp: `${epoch}.${revision}`, content });
        await store.save(name, epoch, revision, content);
      } catch (error) {
        if (performance.now() - progressAt > SAVE_TIMEOUT_MS)
          return onFailure(`the manager's state cannot be saved (${error instanceof Error ? error.message : error})`);
        await pause(RETRY_MS);
        continue;
      }
      progressAt = performance.now();
      this.#savedRevision = revision;
      const ready = this.#waiting.filter((each) => each.revision <= revision);
      this.#waiting = this.#waiting.slice(ready.length);
      for (const { run } of ready) run();
    }
    this.#isSaving = false;
  }
}
