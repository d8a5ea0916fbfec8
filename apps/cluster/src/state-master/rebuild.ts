/** Paces and measures the rebuild of a master that is new, or has lost its journal, its state or its database. */
import type { StateMaster } from "@redoubt/protocol";
import type { ServerProcess } from "../runtime/server-process.ts";
import type { MasterMetadata } from "./database/master-metadata.ts";

type Server = Pick<ServerProcess, "log" | "isTemporary">;

export class Rebuild {
  readonly #core: StateMaster;
  readonly #metadata: MasterMetadata;
  readonly #server: Server;
  readonly #startedAt = performance.now();
  /** Milliseconds from startup until the rebuild finished; undefined before that. */
  #ms: number | undefined;
  readonly #wasVoter: boolean;

  /** Construct after the journal has been replayed. */
  constructor(core: StateMaster, metadata: MasterMetadata, server: Server) {
    this.#core = core;
    this.#metadata = metadata;
    this.#server = server;
    this.#wasVoter = core.status().isVoter;
  }

  /** The vote comes first, because the copy would compete with the snapshot. */
  get mayFillDatabase(): boolean {
    return this.#core.status().isVoter && !this.#server.isTemporary;
  }

  /** Zeros while nothing was rebuilt; for health reports, once a second. */
  counters(): Record<string, number> {
    const { isVoter, isCopying, snapshotBytes, rowsAfter } = this.#core.status();
    const { rows, bytes } = this.#metadata.copied;
    const isComplete = isVoter && this.#metadata.appliedSlot >= rowsAfter;
    const wasNeeded = !this.#wasVoter || rows > 0;
    if (isComplete && wasNeeded && this.#ms === undefined) {
      this.#ms = Math.round(performance.now() - this.#startedAt);
      const rebuilt = { ms: this.#ms, stateBytes: snapshotBytes, rows, rowBytes: bytes };
      this.#server.log.info(rebuilt, "rebuilt from the other masters; this master votes and its database is complete");
    }
    return {
      rebuilding: Number(isCopying || (wasNeeded && this.#ms === undefined)),
      fillsDatabase: Number(isCopying),
      isTemporary: Number(this.#server.isTemporary),
      rebuildMs: this.#ms ?? 0,
      rebuildStateBytes: snapshotBytes,
      rebuildRows: rows,
      rebuildRowBytes: bytes,
    };
  }
}
