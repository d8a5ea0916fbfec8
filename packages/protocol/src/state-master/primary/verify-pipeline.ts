/**
 * Proposes `verify` commands for batches with enough votes, in chain order and without waiting for earlier proposals to
 * be decided. It tracks where each cluster's verified chain will end once all proposals in flight take effect. If one
 * is lost, for example in a leader change, the tracking is corrected and the replicas' retries restart the pipeline.
 */
import type { ClusterRange, Digest, ObjectClusterNumber, ServerName } from "@redoubt/shared";
import { inRanges } from "../../ranges.ts";
import { changeBytes, type LoggedChange, type MasterChange, toMasterChange, type VerifyCommand } from "../commands.ts";
import { MASTER_TIMES, type MasterContext } from "../context.ts";
import { isVerifiable } from "../metadata/metadata-outcomes.ts";
import { clusterRecord } from "../metadata/metadata-state.ts";
import { acceptedBy, type Candidate, type ReportCollector } from "./report-collector.ts";

/** Batches in one command, and their bytes; more are split, so that a slot stays small. */
const COMMAND_CHANGES_MAX = 256;
const COMMAND_BYTES_MAX = 256 * 1024;

export class VerifyPipeline {
  readonly #context: MasterContext;
  readonly #collector: ReportCollector;
  /** True for clusters whose settlement is being decided: nothing new may be verified there meanwhile. */
  readonly #isHeldBack: (cluster: ObjectClusterNumber) => boolean;
  readonly #tips = new Map<ObjectClusterNumber, Digest>();
  readonly #inFlight = new Map<Digest, MasterChange>();
  #waiting: { readonly change: LoggedChange; readonly testers: readonly ServerName[] }[] = [];
  #waitingSince = 0;

  constructor(
    context: MasterContext,
    collector: ReportCollector,
    isHeldBack: (cluster: ObjectClusterNumber) => boolean,
  ) {
    this.#context = context;
    this.#collector = collector;
    this.#isHeldBack = isHeldBack;
  }

  /** Queues every candidate that can be verified now, and what can follow it. */
  offer(candidates: Iterable<Candidate>): void {
    const work = [...candidates];
    for (let candidate = work.pop(); candidate; candidate = work.pop()) {
      if (this.#offerOne(candidate)) {
        work.push(...this.#collector.successorsOf(candidate.change.digest));
      }
    }
  }

  #offerOne(candidate: Candidate): boolean {
    const { change } = candidate;
    if (this.#context.isHeldBack) return false;
    if (this.#inFlight.has(change.digest) || change.links.some(({ cluster }) => this.#isHeldBack(cluster)))
      return false;
    const { state } = this.#context;
    const tipOf = (cluster: ObjectClusterNumber) => this.#tips.get(cluster) ?? clusterRecord(state, cluster)?.head;
    if (!isVerifiable(state, change, tipOf)) return false;
    const testers = acceptedBy(state, candidate);
    if (!testers) return false;
    for (const { cluster } of change.links) this.#tips.set(cluster, change.digest);
    this.#inFlight.set(change.digest, change);
    if (this.#waiting.length === 0) this.#waitingSince = this.#context.now;
    this.#waiting.push({ change: change.logged, testers });
    return true;
  }

  /** Proposes the command once it is full or old enough. */
  flush(): void {
    if (this.#waiting.length === 0) return;
    if (this.#waiting.length < COMMAND_CHANGES_MAX && this.#context.now < this.flushAt) return;
    let from = 0;
    let bytes = 0;
    for (const [index, { change }] of this.#waiting.entries()) {
      const next = index + 1;
      bytes += changeBytes(change);
      if (next < this.#waiting.length && next - from < COMMAND_CHANGES_MAX && bytes < COMMAND_BYTES_MAX) continue;
      this.#context.propose({ kind: "verify", changes: this.#waiting.slice(from, next) });
      from = next;
      bytes = 0;
    }
    this.#waiting = [];
  }

  get flushAt(): number {
    return this.#waiting.length === 0 ? Number.POSITIVE_INFINITY : this.#waitingSince + MASTER_TIMES.verifyBatchMs;
  }

  /** A decided `verify` command, after it was applied. */
  applied(command: VerifyCommand): void {
    const followers: Candidate[] = [];
    for (const { change } of command.changes) {
      const { digest, links, manifest } = toMasterChange(change);
      const { state } = this.#context;
      const hasTakenEffect =
        links.some(({ cluster }) => clusterRecord(state, cluster)?.head === digest) ||
        manifest.some(({ requestId }) => {
          const outcome = state.outcomes.get(requestId);
          return outcome?.kind === "verified" && outcome.change.digest === digest;
        });
      this.#inFlight.delete(digest);
      this.#collector.forget(digest);
      for (const { cluster } of links) {
        if (!hasTakenEffect || this.#tips.get(cluster) === digest) this.#tips.delete(cluster);
      }
      if (hasTakenEffect) followers.push(...this.#collector.successorsOf(digest));
    }
    this.offer(followers);
  }

  hasInFlight(clusters: readonly ClusterRange[]): boolean {
    for (const { links } of this.#inFlight.values()) {
      if (links.some(({ cluster }) => inRanges(clusters, cluster))) return true;
    }
    return false;
  }

  clear(): void {
    this.#tips.clear();
    this.#inFlight.clear();
    this.#waiting = [];
  }
}
