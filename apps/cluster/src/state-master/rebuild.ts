/** Logs the duration and size of a master's rebuild after it lost its journal, its state or its database. */
import type { StateMaster } from "@redoubt/protocol";
import type { Logger } from "pino";
import type { MasterMetadata } from "./database/master-metadata.ts";

export class Rebuild {
  readonly #core: StateMaster;
  readonly #metadata: MasterMetadata;
  readonly #log: Logger;
  readonly #startedAt = performance.now();
  /** Milliseconds from startup until the rebuild finished; undefined before that. */
  #ms: number | undefined;
  readonly #wasVoter: boolean;

  /** Construct after the journal has been replayed. */
  constructor(core: StateMaster, metadata: MasterMetadata, log: Logger) {
    this.#core = core;
    this.#metadata = metadata;
    this.#log = log;
    this.#wasVoter = core.status().isVoter;
  }

  /** Zeros while nothing was rebuilt; for health reports, once a second. */
  counters(): Record<string, number> {
    const { isVoter, snapshotBytes, rowsAfter } = this.#core.status();
    const { rows, bytes } = this.#metadata.copied;
    const isComplete = isVoter && this.#metadata.appliedSlot >= rowsAfter;
    const wasNeeded = !this.#wasVoter || rows > 0;
    if (isComplete && wasNeeded && this.#ms === undefined) {
      this.#ms = Math.round(performance.now() - this.#startedAt);
      const rebuilt = { ms: this.#ms, stateBytes: snapshotBytes, rows, rowBytes: bytes };
      this.#log.info(rebuilt, "rebuilt from the other masters; this master votes again");
    }
    const rebuilding = wasNeeded && this.#ms === undefined ? 1 : 0;
    return {
      rebuilding,
      rebuildMs: this.#ms ?? 0,
      rebuildStateBytes: snapshotBytes,
      rebuildRows: rows,
      rebuildRowBytes: bytes,
    };
  }
}
