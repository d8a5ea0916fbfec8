/**
 * Tracks missing predecessors that held changes are waiting for. The replica asks the execution server to resend them
 * immediately and then every 50 ms. After 200 ms it reports the gap to the masters, who open a new epoch, which closes
 * the gap whatever its cause.
 */
import { type Epoch, LIMITS, type ObjectClusterNumber, type ServerName } from "@redoubt/shared";
import { put, send } from "../../core.ts";
import { inRanges } from "../../ranges.ts";
import type { Replica, Step } from "../context.ts";
import { reportRefusal } from "./refusals.ts";

const RESEND_MS = 50;
const RESEND_FIRST_MS = 10;
const REPORT_MS = 500;
/** After a restart, a replica lacks changes because it was down, and takes a while to work off those that are resent. */
const CATCH_UP_MS = 10_000;

interface Gap {
  readonly cluster: ObjectClusterNumber;
  readonly epoch: Epoch;
  readonly from: ServerName;
  /** Key of the held changes that wait (`held-changes.ts`). */
  readonly key: string;
  readonly since: number;
}

export class Gaps {
  /** One per cluster: the first noticed. */
  readonly #open = new Map<ObjectClusterNumber, Gap>();
  readonly #resendAskedAt = new Map<ServerName, number>();
  readonly #reportedAt = new Map<Epoch, number>();
  #checkAt: number | undefined;
  restartedAt = Number.NEGATIVE_INFINITY;

  notice(replica: Replica, step: Step, gap: Omit<Gap, "since">): void {
    const known = this.#open.get(gap.cluster);
    if (!known || known.epoch !== gap.epoch || !replica.held.has(known.key))
      this.#open.set(gap.cluster, { ...gap, since: step.now });
    this.#checkAt ??= step.now + RESEND_MS;
    this.#askResend(replica, step, gap, RESEND_FIRST_MS);
  }

  #askResend(replica: Replica, step: Step, { cluster, epoch, from }: Omit<Gap, "since">, spacingMs: number): void {
    const askedAt = this.#resendAskedAt.get(from);
    if (askedAt !== undefined && step.now - askedAt < spacingMs) return;
    this.#resendAskedAt.set(from, step.now);
    const fromSerial = replica.store.clusters.get(cluster).lastSerial + 1;
    put(step, send("execution-server", from, { kind: "resend", epoch, fromSerial }));
  }

  check(replica: Replica, step: Step): void {
    if (this.#checkAt === undefined || step.now < this.#checkAt) return;
    for (const gap of [...this.#open.values()]) {
      const state = replica.store.clusters.get(gap.cluster);
      if (state.installed.epoch !== gap.epoch || !replica.held.has(gap.key)) {
        this.#open.delete(gap.cluster);
        continue;
      }
      this.#askResend(replica, step, gap, RESEND_MS);
      if (step.now - gap.since >= LIMITS.gapMs) this.#report(replica, step, gap, state.lastSerial + 1);
    }
    this.#checkAt = this.#open.size > 0 ? step.now + RESEND_MS : undefined;
  }

  /** One report per epoch is enough: a new epoch is opened for the whole domain. */
  #report(replica: Replica, step: Step, { epoch, cluster, from, key }: Gap, fromSerial: number): void {
    const reportedAt = this.#reportedAt.get(epoch);
    if (reportedAt !== undefined && step.now - reportedAt < REPORT_MS) return;
    this.#reportedAt.clear();
    this.#reportedAt.set(epoch, step.now);
    for (const master of replica.masters)
      put(step, send("state-master", master, { kind: "gap", epoch, cluster, fromSerial }));
    if (step.now - this.restartedAt < CATCH_UP_MS || hasUnappliedEpoch(replica, cluster)) return;
    reportGap(replica, step, { from, key, cluster });
  }

  get wakeAt(): number | undefined {
    return this.#checkAt;
  }
}

/** The epoch of the gap has ended while this replica lags, so its holder has nothing left to resend. */
const hasUnappliedEpoch = ({ stream }: Replica, cluster: ObjectClusterNumber): boolean =>
  [...stream.slots.items()].some(({ decisions }) =>
    decisions.some((decision) => decision.kind === "epochOpened" && inRanges(decision.clusters, cluster)),
  );

/** The sender keeps sending successors but not this change, despite retries. Reported as a partial multicast. */
function reportGap(replica: Replica, step: Step, { from, key, cluster }: Pick<Gap, "from" | "key" | "cluster">): void {
  const waiting = replica.held.first(key);
  if (!waiting) return;
  const { requestId, attempt } = waiting.batch[0].ticket.body;
  const detail = `its predecessor in cluster ${cluster} is missing and was not resent`;
  reportRefusal(replica, step, from, { requestId, attempt, reason: "gap", detail, act: "partial-multicast" });
}
