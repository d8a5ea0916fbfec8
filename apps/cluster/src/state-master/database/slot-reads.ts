/**
 * Reads old slots for followers and for other masters. Both repeat a request that is not answered in time. If every
 * repetition read the database again, a slow master would collect more and more of them and stop sending heartbeats.
 */
import type { StateMasterEffect, StateMasterInput } from "@redoubt/protocol";
import type { RowsMessage, ServerName } from "@redoubt/shared";
import { decisionsOf } from "./row-fetcher.ts";

type Lookup = Extract<StateMasterEffect, { kind: "lookupSlots" }>;
type Found = Pick<Extract<StateMasterInput, { kind: "slotsFound" }>, "kind" | "to" | "after" | "found">;

export interface SlotReadParts {
  /** With `stored`, the payloads stay as this master's database has them. */
  readonly own: (after: number, form?: "stored") => Promise<RowsMessage | undefined>;
  readonly peers: (after: number) => Promise<RowsMessage | undefined>;
  readonly input: (found: Found) => void;
  readonly send: (peer: ServerName, rows: RowsMessage) => void;
}

export class SlotReads {
  readonly #parts: SlotReadParts;
  readonly #running = new Set<string>();

  constructor(parts: SlotReadParts) {
    this.#parts = parts;
  }

  /** One lookup runs for each follower. The core repeats one that is dropped here. */
  lookUp({ to, after, source }: Lookup): Promise<void> {
    return this.#unlessRunning(JSON.stringify([source, to]), async () => {
      const rows = await this.#parts[source](after);
      this.#parts.input({ kind: "slotsFound", to, after, found: rows && decisionsOf(rows) });
    });
  }

  /** A peer may fetch several ranges at once. One response answers all its requests for the same range. */
  serve(peer: ServerName, after: number): Promise<void> {
    return this.#unlessRunning(`${peer} ${after}`, async () => {
      const rows = await this.#parts.own(after, "stored");
      if (rows) this.#parts.send(peer, rows);
    });
  }

  async #unlessRunning(key: string, work: () => Promise<void>): Promise<void> {
    if (this.#running.has(key)) return;
    this.#running.add(key);
    await work().finally(() => this.#running.delete(key));
  }
}
