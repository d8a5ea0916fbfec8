/**
 * Opens a new epoch with the same lease holder when a replica has restarted or has been missing a change for too long.
 * A restarted replica confirms no read-only request until it sees a newer epoch.
 *
 * A replica that restarted at slot `a` needs an epoch newer than `a`. Epochs are slot numbers, so one comparison
 * decides this, and duplicate or late messages have no effect. If the newest epoch is unsettled, it is settled first;
 * the next one is then new enough in any case.
 *
 * Each replica's requests are subject to backoff, so that a faulty one cannot stall the cluster.
 */
import type { GapMessage, ServerName, Slot } from "@redoubt/shared";
import { toRanges } from "../../ranges.ts";
import { MASTER_TIMES, type MasterContext } from "../context.ts";
import { type ClusterRecord, clusterRecord, type EpochTerms } from "../metadata/metadata-state.ts";

interface Pause {
  until: number;
  lengthMs: number;
}

export class EpochRequests {
  readonly #context: MasterContext;
  /** The last slot that each restarted member had applied, while it still needs a newer epoch. */
  readonly #restarts = new Map<ServerName, Slot>();
  /** Members are certified servers, so their number is bounded by the cluster's size. */
  readonly #pauses = new Map<ServerName, Pause>();

  constructor(context: MasterContext) {
    this.#context = context;
  }

  get isWaiting(): boolean {
    return this.#restarts.size > 0;
  }

  /** Recorded on every master, so that the next primary can act on it. */
  restarted(member: ServerName, after: Slot): void {
    this.#restarts.set(member, Math.max(after, this.#restarts.get(member) ?? 0));
  }

  gap(member: ServerName, message: Pick<GapMessage, "cluster" | "epoch">): void {
    const record = clusterRecord(this.#context.state, message.cluster);
    if (!record || record.opened.epoch !== message.epoch || !isSettled(record)) return;
    if (record.opened.members.includes(member) && this.mayCause(member)) this.reopen(record.opened);
  }

  /** Every {@link MASTER_TIMES.maintenanceMs} on the primary, while somebody waits. */
  run(): void {
    for (const [member, claimed] of this.#restarts) {
      // No replica can be ahead of the primary. A higher slot is false and could never be satisfied.
      const after = Math.min(claimed, this.#context.applied);
      this.#restarts.set(member, after);
      const outdated = this.#epochsOf(member).filter(({ opened }) => opened.epoch <= after);
      if (outdated.length === 0) {
        this.#restarts.delete(member);
        continue;
      }
      const ready = outdated.filter(isSettled);
      if (ready.length > 0 && this.mayCause(member)) for (const { opened } of ready) this.reopen(opened);
    }
  }

  /** One record for each epoch the member is part of. */
  #epochsOf(member: ServerName): ClusterRecord[] {
    const seen = new Set<EpochTerms>();
    return this.#context.state.clusters.filter(({ opened }) => {
      if (seen.has(opened)) return false;
      seen.add(opened);
      return opened.members.includes(member);
    });
  }

  /** Names one cluster of the domain. Applying the command extends it to the whole domain. */
  reopen({ epoch, holder, wanted }: EpochTerms): void {
    const cluster = this.#context.state.clusters.findIndex(({ opened }) => opened.epoch === epoch);
    this.#context.propose({
      kind: "openEpoch",
      clusters: toRanges([cluster]),
      epochMax: epoch,
      holder,
      ...wanted,
      invalid: [],
    });
  }

  /** Ends an epoch that began at or before this slot. A slot opens one epoch, so the domains take turns. */
  endThrough(slot: Slot): void {
    const old = this.#context.state.clusters.find((record) => isSettled(record) && record.opened.epoch <= slot);
    if (old) this.reopen(old.opened);
  }

  /** Whether this member may trigger an epoch now. If so, starts its back-off. */
  mayCause(member: ServerName): boolean {
    const { now } = this.#context;
    const pause = this.#pauses.get(member);
    if (pause && now < pause.until) return false;
    const isQuiet = !pause || now >= pause.until + MASTER_TIMES.epochPauseMsMax;
    const lengthMs = isQuiet ? MASTER_TIMES.epochPauseMs : Math.min(pause.lengthMs * 2, MASTER_TIMES.epochPauseMsMax);
    this.#pauses.set(member, { until: now + lengthMs, lengthMs });
    return true;
  }
}

const isSettled = ({ opened, settled }: ClusterRecord): boolean => opened.epoch === settled.epoch;
