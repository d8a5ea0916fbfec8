/** Tracks which of the store's key prefixes holds the state, and moves snapshots into and out of the store. */
import { trimOldest } from "@redoubt/shared";
import { type Outline, outlineOf } from "./core-checkpoint.ts";
import { hasAllBlocks } from "./metadata/checkpoint-blocks.ts";
import type { TableSpace } from "./metadata/table-space.ts";
import type { ReceivedSnapshot, ServedSnapshot } from "./paxos/paxos-types.ts";
import { importRows } from "./state-export.ts";
import type { MasterStorage } from "./types.ts";

const OBSOLETE_MAX = 128;

const prefixOf = (transfer: number): string => `${transfer.toString(36)}:`;

export class Spaces {
  readonly #storage: MasterStorage;
  #prefix = prefixOf(0);
  #others = new Set<string>();

  constructor(storage: MasterStorage) {
    this.#storage = storage;
  }

  get current(): TableSpace {
    const { rows, cacheBytes } = this.#storage;
    return { rows, cacheBytes, prefix: this.#prefix };
  }

  serve(checkpoint: () => Uint8Array[]): ServedSnapshot | undefined {
    const parts = this.#storage.snapshot(checkpoint);
    return parts && { state: outlineOf(parts), parts };
  }

  absorb({ transfer, parts }: ReceivedSnapshot, bytes: Uint8Array): boolean {
    if (!hasAllBlocks(parts)) return false;
    trimOldest(this.#others.add(prefixOf(transfer)), OBSOLETE_MAX);
    importRows(this.#storage.rows, prefixOf(transfer), bytes);
    return true;
  }

  install({ transfer }: ReceivedSnapshot): void {
    this.#others.add(this.#prefix);
    this.#prefix = prefixOf(transfer);
    this.#others.delete(this.#prefix);
  }

  pack(): Pick<Outline, "prefix" | "obsolete"> {
    return { prefix: this.#prefix, obsolete: [...this.#others] };
  }

  load({ prefix, obsolete }: Pick<Outline, "prefix" | "obsolete">): void {
    this.#prefix = prefix;
    this.#others = new Set(obsolete);
  }
}
