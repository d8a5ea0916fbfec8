/**
 * Serialises and restores the replicated state, except the rows of heads and outcomes. Small fields are written
 * generically, and clusters as references to the few epoch terms that they share. The terms of one epoch are
 * restored as a single object, because the state compares them by identity.
 */
import { assert, type Digest, type Epoch } from "@redoubt/shared";
import type { Hasher } from "../../core.ts";
import { packJson, unpackJson } from "./checkpoint-blocks.ts";
import type { PackedHeads } from "./head-table.ts";
import {
  type ClusterRecord,
  createMetadataState,
  type EpochTerms,
  type MetadataState,
  type OpenEpoch,
} from "./metadata-state.ts";
import type { PackedOutcomes } from "./outcome-table.ts";
import type { TableSpace } from "./table-space.ts";

interface Tables {
  readonly heads: PackedHeads;
  readonly outcomes: PackedOutcomes;
}

type Small = Omit<MetadataState, "hasher" | "heads" | "outcomes" | "clusters"> & { readonly clusters: PackedClusters };

export interface PackedClusters {
  readonly terms: readonly EpochTerms[];
  /** Per cluster: the opened epoch, the settled epoch and the head. */
  readonly records: readonly (readonly [Epoch, Epoch, Digest])[];
}

export function packMetadata({ hasher: _, heads, outcomes, clusters, ...others }: MetadataState): Uint8Array[] {
  const small: Small = { ...others, clusters: packClusters(clusters) };
  return [packJson(small), packJson({ heads: heads.pack(), outcomes: outcomes.pack() } satisfies Tables)];
}

export function unpackMetadata(hasher: Hasher, blocks: readonly Uint8Array[], space?: TableSpace): MetadataState {
  const [small, second] = blocks;
  assert(small && second, "a checkpoint holds all blocks of the metadata");
  const { clusters, ...others } = unpackJson(small) as Small;
  const state: MetadataState = { ...createMetadataState(hasher, space), ...others, clusters: unpackClusters(clusters) };
  shareTerms(state);
  const { heads, outcomes } = unpackJson(second) as Tables;
  state.heads.load(heads);
  state.outcomes.load(outcomes);
  return state;
}

function packClusters(clusters: readonly ClusterRecord[]): PackedClusters {
  const terms = new Map<Epoch, EpochTerms>();
  for (const { opened, settled } of clusters) terms.set(opened.epoch, opened).set(settled.epoch, settled);
  return {
    terms: [...terms.values()],
    records: clusters.map(({ opened, settled, head }) => [opened.epoch, settled.epoch, head]),
  };
}

export function unpackClusters({ terms, records }: PackedClusters): ClusterRecord[] {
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
