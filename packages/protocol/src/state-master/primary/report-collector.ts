/**
 * Collects the replicas' reports until enough of them agree. Votes are counted per batch digest. The summary in the
 * first report is checked against the digest, so later reports need no hashing.
 *
 * Memory is bounded per reporter, so a Byzantine replica fills only its own share. `verify-pipeline.ts` acts on the
 * votes.
 */
import {
  type Digest,
  LIMITS,
  type NotPassed,
  type Profile,
  readSummary,
  type ReportMessage,
  type RequestId,
  type ServerName,
} from "@redoubt/shared";
import { isPassedThroughout } from "../../batch-verdicts.ts";
import type { Sender } from "../../core.ts";
import { faultsToleratedBy, weakQuorum } from "../../quorum.ts";
import { type MasterChange, openChange } from "../commands.ts";
import { MASTER_TIMES, type MasterContext } from "../context.ts";
import {
  clusterRecord,
  type EpochTerms,
  isDecided,
  isInSettledEpochs,
  type MetadataState,
  repeatedIn,
} from "../metadata/metadata-state.ts";

export interface Candidate {
  readonly change: MasterChange;
  readonly profile: Profile;
  /** Basic: passes of acceptance test servers that accept it: a+1 of the 2a+1 that its ticket names. */
  readonly testServersNeeded: number;
  /** Members that hold it durably. */
  readonly holders: Set<ServerName>;
  /** The entries that each testing member has never passed. */
  readonly verdicts: Map<ServerName, NotPassed>;
  readonly passedTestServers: Set<ServerName>;
  /** The reporter whose memory quota it counts against. */
  readonly chargedTo: ServerName;
  readonly bytes: number;
  reportedAt: number;
}

/** Limit on reported pending changes, per reporter. */
const CANDIDATES_MAX = LIMITS.unlabelledChangesMax;
const CANDIDATE_BYTES_MAX = 64 * 1024 * 1024;

/** Estimated memory of a candidate, and of its decoded summary in relation to the bytes. */
const CANDIDATE_BYTES = 1_024;
const DECODED_FACTOR = 6;

type ReportedChange = ReportMessage["changes"][number];

type OnRepeated = (reporter: ServerName, change: MasterChange, requests: readonly RequestId[]) => void;

export class ReportCollector {
  readonly #context: MasterContext;
  readonly #onRepeated: OnRepeated;
  readonly #candidates = new Map<Digest, Candidate>();
  /** Candidates by a digest they follow. */
  readonly #successors = new Map<Digest, Set<Candidate>>();
  readonly #shares = new Map<ServerName, { count: number; bytes: number }>();
  #prunedAt = 0;

  /** `onRepeated` is called for each report of a batch that can never be verified, because it repeats these requests. */
  constructor(context: MasterContext, onRepeated: OnRepeated = () => undefined) {
    this.#context = context;
    this.#onRepeated = onRepeated;
  }

  /**
   * Records and acknowledges a report. Returns every candidate that it names, even without new votes, because a
   * repeated report also restarts a stuck change.
   */
  take(from: Sender, message: ReportMessage): Candidate[] {
    const named: Candidate[] = [];
    const acknowledged: Digest[] = [];
    for (const reported of message.changes) {
      const candidate = this.#candidates.get(reported.digest) ?? this.#admit(from, reported);
      if (candidate) acknowledged.push(reported.digest);
      if (!candidate || candidate === "decided") continue;
      vote(candidate, from, reported);
      named.push(candidate);
      candidate.reportedAt = this.#context.now;
    }
    if (from.component === "state-replica" && acknowledged.length > 0) {
      this.#context.send("state-replica", from.server, { kind: "reported", digests: acknowledged });
    }
    return named;
  }

  #admit(from: Sender, { summary, digest }: ReportedChange): Candidate | "decided" | undefined {
    const { state } = this.#context;
    const change = openChange(state.hasher, summary);
    if (change?.digest !== digest) return undefined;
    if (isDecided(state, change)) return "decided";
    const share = this.#shares.get(from.server) ?? { count: 0, bytes: 0 };
    const bytes = CANDIDATE_BYTES + DECODED_FACTOR * summary.length;
    if (share.count >= CANDIDATES_MAX || share.bytes + bytes > CANDIDATE_BYTES_MAX) return undefined;
    if (!isInSettledEpochs(state, change)) return undefined;
    const repeated = repeatedIn(state, change);
    if (repeated.length > 0) {
      this.#onRepeated(from.server, change, repeated);
      return undefined;
    }
    const { terms } = readSummary(summary);
    const candidate: Candidate = {
      change,
      profile: terms.profile,
      testServersNeeded: weakQuorum(faultsToleratedBy(terms.testers.length)),
      holders: new Set(),
      verdicts: new Map(),
      passedTestServers: new Set(),
      chargedTo: from.server,
      bytes,
      reportedAt: this.#context.now,
    };
    this.#shares.set(from.server, { count: share.count + 1, bytes: share.bytes + bytes });
    this.#candidates.set(digest, candidate);
    for (const { follows } of change.links) {
      const successors = this.#successors.get(follows);
      if (successors) successors.add(candidate);
      else this.#successors.set(follows, new Set([candidate]));
    }
    return candidate;
  }

  get(digest: Digest): Candidate | undefined {
    return this.#candidates.get(digest);
  }

  all(): Iterable<Candidate> {
    return this.#candidates.values();
  }

  /** Candidates that follow this change in some cluster. */
  successorsOf(digest: Digest): Candidate[] {
    return [...(this.#successors.get(digest) ?? [])];
  }

  forget(digest: Digest): void {
    const candidate = this.#candidates.get(digest);
    if (!candidate) return;
    this.#candidates.delete(digest);
    for (const { follows } of candidate.change.links) {
      const successors = this.#successors.get(follows);
      successors?.delete(candidate);
      if (successors?.size === 0) this.#successors.delete(follows);
    }
    const share = this.#shares.get(candidate.chargedTo);
    if (!share) return;
    share.count -= 1;
    share.bytes -= candidate.bytes;
  }

  clear(): void {
    this.#candidates.clear();
    this.#successors.clear();
    this.#shares.clear();
  }

  /** Once a second, drops the candidates that are no longer being reported. */
  prune(): void {
    const { now } = this.#context;
    if (now < this.#prunedAt + 1000) return;
    this.#prunedAt = now;
    for (const { change, reportedAt } of this.#candidates.values()) {
      if (now >= reportedAt + MASTER_TIMES.candidateForgottenMs) this.forget(change.digest);
    }
  }

  /** After a settlement: drops aborted and decided candidates. */
  dropDead(): void {
    const { state } = this.#context;
    for (const { change } of this.#candidates.values()) {
      if (isDecided(state, change) || !isInSettledEpochs(state, change)) this.forget(change.digest);
    }
  }
}

function vote(candidate: Candidate, from: Sender, { durable, notPassed }: ReportedChange): void {
  if (from.component !== "state-replica") {
    if (notPassed?.length === 0) candidate.passedTestServers.add(from.server);
    return;
  }
  if (durable) candidate.holders.add(from.server);
  const before = candidate.verdicts.get(from.server);
  if (notPassed) candidate.verdicts.set(from.server, before?.filter((index) => notPassed.includes(index)) ?? notPassed);
}

/** Counts the votes that come from members of the epoch. */
const countMembers = (terms: EpochTerms, votes: ReadonlySet<ServerName>): number =>
  terms.members.reduce((count, member) => (votes.has(member) ? count + 1 : count), 0);

/** t+1 members hold it in every cluster it touches. */
function isHeldEverywhere(state: MetadataState, { change, holders }: Candidate): boolean {
  let checked: EpochTerms | undefined;
  for (const { cluster } of change.links) {
    const terms = clusterRecord(state, cluster)?.settled;
    if (terms === checked) continue;
    if (!terms || countMembers(terms, holders) < weakQuorum(terms.faultsTolerated)) return false;
    checked = terms;
  }
  return checked !== undefined;
}

/**
 * The testers whose passes accept the batch: t+1 members for every entry, in the basic profile a+1 acceptance test
 * servers. Undefined while there are too few.
 */
export function acceptedBy(state: MetadataState, candidate: Candidate): ServerName[] | undefined {
  if (!isHeldEverywhere(state, candidate)) return undefined;
  const home = clusterRecord(state, candidate.change.home)?.settled;
  const { verdicts } = candidate;
  const tested = home?.members.filter((member) => verdicts.has(member)) ?? [];
  const needed = weakQuorum(home?.faultsTolerated ?? 0);
  const passed = tested.filter((member) => verdicts.get(member)?.length === 0);
  if (passed.length >= needed) return passed;
  if (
    isPassedThroughout(
      tested.map((member) => verdicts.get(member) ?? []),
      needed,
    )
  )
    return tested;
  const { profile, passedTestServers, testServersNeeded } = candidate;
  return profile === "basic" && passedTestServers.size >= testServersNeeded ? [...passedTestServers] : undefined;
}
