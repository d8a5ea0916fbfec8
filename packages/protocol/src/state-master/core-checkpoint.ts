/** The layout of a master's checkpoint, which holds everything except the rows. */
import { assert, type Digest, type Slot } from "@redoubt/shared";
import type { MasterCommand } from "./commands.ts";
import type { PackedStream } from "./decision-stream.ts";
import { packBlocks, packJson, packWithBytes, unpackBlocks, unpackJson } from "./metadata/checkpoint-blocks.ts";
import type { PaxosCheckpoint, SlotState, SnapshotParts } from "./paxos/paxos-types.ts";
import type { PackedRows } from "./row-backlog.ts";

/** The first block: what is needed to handle a checkpoint without loading it. */
export interface Outline extends SlotState {
  /** The keys of this state's rows begin with it. */
  readonly prefix: string;
  /** Prefixes of replaced states and abandoned snapshots, whose rows may be deleted. */
  readonly obsolete: readonly string[];
  /** Of the heads. */
  readonly checksum: Digest;
}

interface PackedCore {
  readonly applied: Slot;
  readonly stream: PackedStream;
  readonly rows: PackedRows;
  /** Ignored or absent in a peer's snapshot, because consensus state is local. */
  readonly paxos?: PaxosCheckpoint<MasterCommand>;
}

export interface CoreCheckpoint extends PackedCore {
  readonly outline: Outline;
  readonly metadata: readonly Uint8Array[];
}

/** What a master restores or installs. */
export type LoadedCore = Omit<CoreCheckpoint, "outline"> & { readonly outline: Pick<Outline, "prefix" | "obsolete"> };

export const packCore = ({ outline, metadata, ...core }: CoreCheckpoint): Uint8Array[] =>
  packBlocks([packJson(outline), ...packWithBytes(core), ...metadata]);

export function unpackCore(parts: readonly Uint8Array[]): CoreCheckpoint {
  const [first, core, bytes, ...metadata] = unpackBlocks(parts);
  assert(first && core, "a checkpoint begins with the core's own blocks");
  return { ...(unpackJson(core, bytes) as PackedCore), outline: unpackJson(first) as Outline, metadata };
}

export const outlineOf = (parts: SnapshotParts): Outline => unpackJson(parts.at(1) as Uint8Array) as Outline;
