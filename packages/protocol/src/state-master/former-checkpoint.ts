/**
 * Converts a master's state of data format 15 or earlier, which holds its heads and outcomes in blocks instead of rows. It
 * comes from a checkpoint file, or from a peer's snapshot in the journal.
 */
import { assert, DIGEST_BYTES } from "@redoubt/shared";
import type { Hasher } from "../core.ts";
import type { LoadedCore } from "./core-checkpoint.ts";
import { unpackBlocks, unpackJson } from "./metadata/checkpoint-blocks.ts";
import { type PackedClusters, packMetadata, unpackClusters } from "./metadata/metadata-checkpoint.ts";
import { type ClusterRecord, createMetadataState, type MetadataState } from "./metadata/metadata-state.ts";
import type { GenerationTimes } from "./metadata/outcome-table.ts";
import { readDigest } from "./metadata/packed-digests.ts";
import type { TableSpace } from "./metadata/table-space.ts";
import { packRow } from "./row-backlog.ts";
import type { ApplyEffect } from "./types.ts";

type FormerCore = Omit<LoadedCore, "outline" | "metadata"> & { readonly rows: { readonly rows: ApplyEffect[] } };

/** The first formats hold each cluster's terms beside it, and keys that nothing uses. */
type FormerSmall = { readonly clusters: ClusterRecord[] | PackedClusters; readonly mastersKeys?: unknown };

/** Writes the rows into `space`. Undefined if the parts are in the current format. */
export function convertCore(hasher: Hasher, parts: readonly Uint8Array[], space: TableSpace): LoadedCore | undefined {
  const [first, ...metadata] = unpackBlocks(parts);
  const core = first && (unpackJson(first) as FormerCore);
  if (core?.applied === undefined) return undefined;
  return {
    ...core,
    outline: { prefix: space.prefix, obsolete: [] },
    rows: { ...core.rows, rows: core.rows.rows.map(packRow) },
    metadata: convertMetadata(hasher, metadata, space),
  };
}

export function convertMetadata(hasher: Hasher, blocks: readonly Uint8Array[], space: TableSpace): Uint8Array[] {
  const [small, times, objects, packedNumbers, digests, ...outcomes] = blocks;
  assert(small && times && objects && packedNumbers && digests, "a checkpoint holds all blocks of the metadata");
  const { clusters, mastersKeys: _, ...others } = unpackJson(small) as FormerSmall;
  const state: MetadataState = {
    ...createMetadataState(hasher, space),
    ...others,
    clusters: Array.isArray(clusters) ? clusters : unpackClusters(clusters),
  };
  const numbers = new Float64Array(packedNumbers.slice().buffer);
  for (const [row, object] of (unpackJson(objects) as string[]).entries()) {
    state.heads.set(object, {
      number: numbers[3 * row] as number,
      epoch: numbers[3 * row + 1] as number,
      c1: readDigest(digests, 2 * row * DIGEST_BYTES),
      c2: readDigest(digests, (2 * row + 1) * DIGEST_BYTES),
      slot: numbers[3 * row + 2] as number,
    });
  }
  const { generations } = unpackJson(times) as { readonly generations: readonly GenerationTimes[] };
  assert(generations.length === outcomes.length, "a checkpoint holds all generations of outcomes");
  for (const [index, each] of generations.entries()) state.outcomes.addGeneration(each, outcomes[index] as Uint8Array);
  return packMetadata(state);
}
