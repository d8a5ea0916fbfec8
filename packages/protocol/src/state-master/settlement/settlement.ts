/**
 * Decides which pending batches survive the end of their epoch, as a pure function of the replicas' lists
 * (docs/internals/protocol.md §4).
 *
 * A reply can have been released only if its change is durable on *every* replica of every cluster that it touches, or
 * if the masters verified it. So a change that t+1 promised replicas lack (at least one of them correct) was not
 * released and can be aborted. A change that t+1 replicas hold in every cluster can be verified later and survives. In
 * between, it is aborted if the regulator has recorded that it was not released. Otherwise one more list is needed.
 *
 * Suppose s replicas gave no list because they were evicted or proved faulty by an invalid one. They count among the t
 * faulty replicas, so at most t−s of the rest are faulty, and t+1−s of them include a correct one.
 *
 * The result is only a proposal. It takes effect if nothing was verified in the meantime.
 */
import type { ChangeName, ClusterRange, Digest, ObjectClusterNumber, ServerName } from "@redoubt/shared";
import { eachCluster, inRanges } from "../../ranges.ts";
import { type MasterChange, namesOf } from "../commands.ts";

/** An object cluster as settlement sees it; terms are those of the epoch that is being ended. */
export interface SettledCluster {
  /** Members of the ending epoch, asked to promise. None before the first epoch. */
  readonly members: readonly ServerName[];
  readonly faultsTolerated: number;
  /** Those of them that lost their journal or were replaced: they count among the faulty ones. */
  readonly struckOff: ReadonlySet<ServerName>;
  /** Member slots of that epoch left empty by an earlier eviction. They count as faulty members. */
  readonly vacant?: number;
  readonly head: Digest;
}

export interface SettlementQuestion {
  readonly clusters: readonly ClusterRange[];
  readonly clusterOf: (cluster: ObjectClusterNumber) => SettledCluster;
  /** Checked lists of promised members. */
  readonly lists: ReadonlyMap<ServerName, readonly MasterChange[]>;
  /** Members whose list was impossible. */
  readonly faulty: ReadonlySet<ServerName>;
  readonly isInvalid: (digest: Digest) => boolean;
  /** Verified or closed already. */
  readonly isDecided: (change: MasterChange) => boolean;
  /** Every epoch the change names still counts (not settled past without it). */
  readonly isCurrent: (change: MasterChange) => boolean;
  /** No reply of it has been released, and none will be unless it is verified. */
  readonly isUnreleased: (change: MasterChange) => boolean;
}

export type Settlement =
  /** More members must answer: a cluster has too few promises, or a change's copies are inconclusive. */
  | { readonly kind: "wait"; readonly undecided: readonly Digest[] }
  | { readonly kind: "settled"; readonly survivors: readonly MasterChange[]; readonly voided: readonly ChangeName[] };

type Prospect = "void" | "survives" | "waits";

export function classify(question: SettlementQuestion): Settlement {
  if (!hasEnoughPromises(question)) return { kind: "wait", undecided: [] };
  const changes = collectUndecided(question);
  const standings = new Map<Digest, Prospect>();
  const held = new Map<ServerName, ReadonlySet<Digest>>();
  for (const [member, list] of question.lists) held.set(member, new Set(list.map(({ digest }) => digest)));
  for (const change of changes.values()) standings.set(change.digest, prospectByCopies(question, held, change));
  const ordered = followChains(question, changes, standings);
  const undecided = ordered.filter(({ digest }) => standings.get(digest) === "waits").map(({ digest }) => digest);
  if (undecided.length > 0) return { kind: "wait", undecided };
  const survivors = ordered.filter(({ digest }) => standings.get(digest) === "survives");
  const kept = new Set(survivors.map(({ digest }) => digest));
  const voided = [...changes.values()].filter(({ digest }) => !kept.has(digest)).flatMap(namesOf);
  return { kind: "settled", survivors, voided };
}

const promisedOf = (question: SettlementQuestion, cluster: SettledCluster): ServerName[] =>
  cluster.members.filter((member) => question.lists.has(member));

/** The number of evicted or provably faulty members that gave no list, at most t. */
function evictedCountOf(question: SettlementQuestion, cluster: SettledCluster): number {
  const faulty = cluster.members.filter((member) => cluster.struckOff.has(member) || question.faulty.has(member));
  const silent = faulty.filter((member) => !question.lists.has(member)).length;
  return Math.min(cluster.faultsTolerated, silent + (cluster.vacant ?? 0));
}

/** Requires t+1 promises in every cluster, so that a change that none of them lists can be aborted. */
function hasEnoughPromises(question: SettlementQuestion): boolean {
  const seen = new Set<readonly ServerName[]>();
  for (const number of eachCluster(question.clusters)) {
    const cluster = question.clusterOf(number);
    if (cluster.members.length === 0 || seen.has(cluster.members)) continue;
    if (promisedOf(question, cluster).length < cluster.faultsTolerated + 1) return false;
    seen.add(cluster.members);
  }
  return true;
}

function collectUndecided(question: SettlementQuestion): Map<Digest, MasterChange> {
  const changes = new Map<Digest, MasterChange>();
  for (const list of question.lists.values()) {
    for (const change of list) if (!question.isDecided(change)) changes.set(change.digest, change);
  }
  return changes;
}

/** The change's standing from its copies alone, ignoring its predecessors. `void` takes precedence. */
function prospectByCopies(
  question: SettlementQuestion,
  held: ReadonlyMap<ServerName, ReadonlySet<Digest>>,
  change: MasterChange,
): Prospect {
  if (question.isInvalid(change.digest) || !question.isCurrent(change)) return "void";
  let prospect: Prospect = "survives";
  for (const link of change.links) {
    if (!inRanges(question.clusters, link.cluster)) return "void";
    const cluster = question.clusterOf(link.cluster);
    const promised = promisedOf(question, cluster);
    const copies = promised.filter((member) => held.get(member)?.has(change.digest));
    const lacking = promised.length - copies.length;
    if (lacking >= cluster.faultsTolerated + 1 - evictedCountOf(question, cluster)) return "void";
    if (copies.length < cluster.faultsTolerated + 1) prospect = "waits";
  }
  return prospect === "waits" && question.isUnreleased(change) ? "void" : prospect;
}

/**
 * Walks every cluster's chain from its verified head, and returns the changes reached in chain order. A reached change
 * keeps its standing, or waits if a predecessor waits. Any other follows an aborted, unknown or outdated change and is
 * aborted. With at most t liars, two changes in one position cannot both have enough copies; otherwise the first wins.
 */
function followChains(
  question: SettlementQuestion,
  changes: ReadonlyMap<Digest, MasterChange>,
  standings: Map<Digest, Prospect>,
): MasterChange[] {
  const tips = new Map<ObjectClusterNumber, Digest>();
  const tipOf = (cluster: ObjectClusterNumber) => tips.get(cluster) ?? question.clusterOf(cluster).head;
  const ordered: MasterChange[] = [];
  let waiting = [...changes.values()].filter(({ digest }) => standings.get(digest) !== "void");
  // Survivors first, so that a waiting change never displaces one that is safe.
  waiting.sort((left, right) => rank(standings.get(left.digest)) - rank(standings.get(right.digest)));
  for (let progress = true; progress;) {
    progress = false;
    const rest: MasterChange[] = [];
    for (const change of waiting) {
      if (!change.links.every(({ cluster, follows }) => tipOf(cluster) === follows)) {
        rest.push(change);
        continue;
      }
      progress = true;
      const waits = change.links.some(({ follows }) => standings.get(follows) === "waits");
      if (waits) standings.set(change.digest, "waits");
      for (const { cluster } of change.links) tips.set(cluster, change.digest);
      ordered.push(change);
    }
    waiting = rest;
  }
  return ordered;
}

const rank = (prospect: Prospect | undefined): number => (prospect === "survives" ? 0 : 1);

/** Combines an ending epoch's terms with the evictions known when the new one is settled. */
export function settledCluster(
  ending: { readonly members: readonly ServerName[]; readonly faultsTolerated: number; readonly vacant: number },
  isEvicted: (member: ServerName) => boolean,
  head: Digest,
): SettledCluster {
  const { members, faultsTolerated, vacant } = ending;
  return { members, faultsTolerated, vacant, struckOff: new Set(members.filter(isEvicted)), head };
}
