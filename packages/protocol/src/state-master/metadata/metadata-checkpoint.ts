/**
 * Serialises and restores the replicated state, except the rows of heads and outcomes. Small fields are written
 * generically, and clusters as references to the few epoch terms that they share. The terms of one epoch are
 * restored as a single object, because the state compares them by identity.
 */
import { assert, DIGEST_BYTES, type Digest, type Epoch } from "@redoubt/shared";
import type { Hasher } from "../../core.ts";
import { numbersOf, packJson, unpackJson } from "./checkpoint-blocks.ts";
import type { PackedHeads } from "./head-table.ts";
import {
  type ClusterRecord,
  createMetadataState,
  type EpochTerms,
  type MetadataState,
  type OpenEpoch,
} from "./metadata-state.ts";
import type { GenerationTimes, PackedOutcomes } from "./outcome-table.ts";
import { readDigest } from "./packed-digests.ts";
import type { TableSpace } from "./table-space.ts";

type Tables =
  | { readonly heads: PackedHeads; readonly outcomes: PackedOutcomes }
  /** Release 0.2.0 and older: the tables' contents follow in further blocks. */
  | { readonly generations: readonly GenerationTimes[] };

type Small = Omit<MetadataState, "hasher" | "heads" | "outcomes" | "clusters"> & { readonly clusters: PackedClusters };

interface PackedClusters {
  readonly terms: readonly EpochTerms[];
  /** Per cluster: the opened epoch, the settled epoch and the head. */
  readonly records: readonly (readonly [Epoch, Epoch, Digest])[];
}

export function packMetadata({ hasher: _, heads, outcomes, clusters, ...others }: MetadataState): Uint8Array[] {
  const small: Small = { ...others, clusters: packClusters(clusters) };
  return [packJson(small), packJson({ heads: heads.pack(), outcomes: outcomes.pack() } satisfies Tables)];
}

export function unpackMetadata(hasher: Hasher, blocks: readonly Uint8Array[], space?: TableSpace): MetadataState {
  const [small, second, ...contents] = blocks;
  assert(small && second, "a checkpoint holds all blocks of the metadata");
  // Checkpoints from before batches also hold the keys of the masters' HMAC, which nothing uses any more.
  const {
    clusters: packed,
    mastersKeys: _,
    ...others
  } = unpackJson(small) as Small & { readonly mastersKeys?: unknown };
  // Checkpoints of earlier versions hold each cluster's terms beside it.
  const clusters = unpackClusters(Array.isArray(packed) ? packClusters(packed) : packed);
  const state: MetadataState = { ...createMetadataState(hasher, space), ...others, clusters };
  shareTerms(state);
  const tables = unpackJson(second) as Tables;
  if ("generations" in tables) fillTables(state, tables.generations, contents);
  else {
    state.heads.load(tables.heads);
    state.outcomes.load(tables.outcomes);
  }
  return state;
}

function fillTables(state: MetadataState, generations: readonly GenerationTimes[], blocks: Uint8Array[]): void {
  const [objects, packedNumbers, digests, ...rows] = blocks;
  assert(objects && packedNumbers && digests, "a checkpoint holds all blocks of the heads");
  assert(generations.length === rows.length, "a checkpoint holds all generations of outcomes");
  const numbers = numbersOf(packedNumbers);
  for (const [row, object] of (unpackJson(objects) as string[]).entries()) {
    state.heads.set(object, {
      number: numbers[3 * row] as number,
      epoch: numbers[3 * row + 1] as number,
      c1: readDigest(digests, 2 * row * DIGEST_BYTES),
      c2: readDigest(digests, (2 * row + 1) * DIGEST_BYTES),
      slot: numbers[3 * row + 2] as number,
    });
  }
  for (const [index, times] of generations.entries()) state.outcomes.addGeneration(times, rows[index] as Uint8Array);
}

function packClusters(clusters: readonly ClusterRecord[]): PackedClusters {
  const terms = new Map<Epoch, EpochTerms>();
  for (const { opened, settled } of clusters) terms.set(opened.epoch, opened).set(settled.epoch, settled);
  return {
    terms: [...terms.values()],
    records: clusters.map(({ opened, settled, head }) => [opened.epoch, settled.epoch, head]),
  };
}

function unpackClusters({ terms, records }: PackedClusters): ClusterRecord[] {
  const byEpoch = new Map(terms.map((each) => [each.epoch, each]));
  return records.map(([openedEpoch, settledEpoch, head]) => {
    const opened = byEpoch.get(openedEpoch);
    const settled = byEpoch.get(settledEpoch);
    assert(opened && settled, "a checkpoint holds the terms of every epoch that counts somewhere");
    return { opened, settled, head };
  });
}

/** Epochs that are not settled yet share the terms of their clusters. */
function shareTerms({ clusters, openEpochs }: MetadataState): void {
  const byEpoch = new Map<Epoch, EpochTerms>();
  for (const { opened, settled } of clusters) byEpoch.set(opened.epoch, opened).set(settled.epoch, settled);
  for (const [epoch, open] of openEpochs) {
    const kept: OpenEpoch = { ...open, terms: byEpoch.get(open.terms.epoch) ?? open.terms };
    openEpochs.set(epoch, kept);
  }
}
