/**
 * Moves the retention horizon on the manager's command (docs/internals/protocol.md §11). It has the members write their snapshots,
 * ends the epochs that began before the mark, and proposes the horizon once t+1 members report the same snapshot.
 */
import type { RetentionMessage, ServerName, Slot, SnapshotName, SnapshotTakenMessage } from "@redoubt/shared";
import { MASTER_TIMES, type MasterContext } from "../context.ts";
import { isOfMember, isVouchedFor, settledMembers } from "../metadata/membership.ts";
import { erasureCount } from "../metadata/metadata-erasure.ts";
import {
  describeRetention,
  hasEndedEpochsThrough,
  isBeyondWindow,
  isSameSnapshot,
  newestMarkOf,
} from "../metadata/metadata-horizon.ts";
import type { EpochRequests } from "./epoch-requests.ts";

/** An incident may have opened since, so a command that the manager has not repeated for this long is not acted on. */
export const COMMAND_LAPSES_MS = 10_000;
const ASK_AGAIN_MS = 200;
/** Proposed in place of the window once that has passed by the clocks, which the replicated state does not have. */
const WINDOW_HAS_PASSED = -1;

interface Target {
  readonly slot: Slot;
  readonly windowMs: number;
  readonly reports: Map<ServerName, SnapshotTakenMessage>;
  wantedUntil: number;
  askedAt: number;
  proposedAt: number;
}

export class HorizonDriver {
  readonly #context: MasterContext;
  readonly #requests: EpochRequests;
  #target: Target | undefined;
  #archives: true | undefined;

  constructor(context: MasterContext, requests: EpochRequests) {
    this.#context = context;
    this.#requests = requests;
  }

  get isWaiting(): boolean {
    return this.#target !== undefined && this.#context.now < this.#target.wantedUntil;
  }

  clear(): void {
    this.#target = undefined;
  }

  command(from: ServerName, { markAfter, horizon, windowMs, clock, archives }: RetentionMessage): void {
    this.#archives = archives;
    const { state, wall } = this.#context;
    this.#context.send("configuration-manager", from, { kind: "retentionStatus", ...describeRetention(state) });
    if (markAfter === newestMarkOf(state))
      this.#context.propose({ kind: "mark", after: markAfter, at: Math.trunc(wall) });
    const mark = state.retention?.marks.find(({ slot }) => slot === horizon);
    if (mark && isBeyondWindow(state, mark, windowMs)) this.#want(mark.slot, windowMs);
    else if (mark && clock !== undefined && Math.min(clock, wall) - Math.max(mark.at, mark.admittedThrough) > windowMs)
      this.#want(mark.slot, WINDOW_HAS_PASSED);
    else this.clear();
  }

  /** A move to an older mark is finished first, so that a slow snapshot is never overtaken by the next. */
  #want(slot: Slot, windowMs: number): void {
    const wantedUntil = this.#context.now + COMMAND_LAPSES_MS;
    const never = Number.NEGATIVE_INFINITY;
    if (this.#target && this.#target.slot <= slot) this.#target.wantedUntil = wantedUntil;
    else this.#target = { slot, windowMs, reports: new Map(), wantedUntil, askedAt: never, proposedAt: never };
  }

  /** Senders are certified servers, so the cluster's size bounds the reports. */
  taken(from: ServerName, message: SnapshotTakenMessage): void {
    if (message.slot === this.#target?.slot) this.#target.reports.set(from, message);
  }

  run(): void {
    const { state, now } = this.#context;
    const target = this.#target;
    if (!target || !this.isWaiting) return;
    if (!state.retention?.marks.some(({ slot }) => slot === target.slot)) {
      this.clear();
      return;
    }
    const erasures = erasureCount(state);
    for (const [member, report] of target.reports)
      if ((report.erasures ?? 0) !== erasures) target.reports.delete(member);
    const reportOf = (member: ServerName): SnapshotName | undefined => {
      const report = target.reports.get(member);
      return report && isOfMember(state, member, report.identity) ? report : undefined;
    };
    const members = settledMembers(state);
    if (now >= target.askedAt + ASK_AGAIN_MS) {
      target.askedAt = now;
      for (const member of members)
        if (!reportOf(member))
          this.#context.send("state-replica", member, { kind: "takeSnapshot", slot: target.slot, erasures });
    }
    const agreed = [...target.reports.values()].find((report) =>
      isVouchedFor(state, (member) => isSameSnapshot(report, reportOf(member))),
    );
    if (!agreed || now < target.proposedAt + MASTER_TIMES.commandResendMs) return;
    target.proposedAt = now;
    if (!hasEndedEpochsThrough(state, target.slot)) {
      this.#requests.endThrough(target.slot);
      return;
    }
    const { slot, digest, bytes, manifestBytes } = agreed;
    const snapshot = { slot, digest, bytes, manifestBytes };
    const archives = this.#archives;
    this.#context.propose({
      kind: "horizon",
      snapshot,
      windowMs: target.windowMs,
      erasures,
      ...(archives && { archives }),
    });
    for (const member of members)
      if (!isSameSnapshot(agreed, reportOf(member) ?? agreed)) this.#reportDissent(member, slot);
  }

  #reportDissent(member: ServerName, slot: Slot): void {
    const regulator = this.#context.state.leases.get("traffic-regulator")?.server;
    const reason = `its snapshot as of slot ${slot} differs from that of the other members`;
    const message = { kind: "memberMisbehaved", member, epoch: 0, reason, act: "corrupt-copy" } as const;
    if (regulator !== undefined) this.#context.send("traffic-regulator", regulator, message);
  }
}
