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
  /** Release 0.2.0 and older wrote none. */
  readonly outline?: Outline;
  readonly metadata: readonly Uint8Array[];
}

export const packCore = ({ outline, metadata, ...core }: Required<CoreCheckpoint>): Uint8Array[] =>
  packBlocks([packJson(outline), ...packWithBytes(core), ...metadata]);

export function unpackCore(parts: readonly Uint8Array[]): CoreCheckpoint {
  const blocks = unpackBlocks(parts);
  const [first, core, bytes, ...metadata] = blocks;
  assert(first && core, "a checkpoint begins with the core's own blocks");
  const head = unpackJson(first) as Outline | PackedCore;
  if ("applied" in head) return { ...head, metadata: blocks.slice(1) };
  return { ...(unpackJson(core, bytes) as PackedCore), outline: head, metadata };
}

export const outlineOf = (parts: SnapshotParts): Outline => unpackJson(parts.at(1) as Uint8Array) as Outline;
