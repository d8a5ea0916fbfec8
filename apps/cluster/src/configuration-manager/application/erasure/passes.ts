/**
 * The job that carries out erasures. One pass takes all that are queued and what is due, so the replicas rewrite their
 * history once for all of them.
 *
 *   take the erasures ──▶ the replicas plan ──▶ other copies go ──▶ the masters decide ──▶ all confirm ──▶ receipts
 */
import { randomBytes } from "node:crypto";
import type { ErasureRow } from "@redoubt/database";
import { type ErasurePreview, formatDuration, type ServerName } from "@redoubt/shared";
import { z } from "zod";
import type { AuditTrail } from "../../api/actor.ts";
import { done, type Job, type Status } from "../../cluster/jobs/job.ts";
import type { JobRunner, Jobs } from "../../cluster/jobs/runner.ts";
import type { Copies } from "../../cluster/retention/copies/copies.ts";
import type { ErasureLink } from "../../links/erasure-link.ts";
import { type Wait, working } from "../../membership/waits.ts";
import { counted } from "../../quarantine/review/review-sentences.ts";
import type { Deletions } from "./deletions.ts";
import { deletionsOf, heldAmong } from "./held.ts";
import { ERASED_OBJECTS_MAX, fitting, forMasters, orderOf, type Planned, scopeOf } from "./orders.ts";
import { absentUntil, type OutsideParts } from "./outside-copies.ts";
import type { SelectionParts } from "./selection.ts";
import type { ErasureReceipt, ErasureTarget } from "./types.ts";
import { passEveryMsOf, type Waiting } from "./waiting.ts";

const SCHEDULE = "erasure schedule";
export const PLANNING = "the replicas are searching their history";
const STEP_MS = 200;
/** The database is asked what is due at least this often. */
const CHECK_MS_MAX = 10 * 60_000;
/** Erasures that may be unfinished at a time. @limit Retention */
export const OPEN_ERASURES_MAX = 500;

/** IDs that fit into the detail of an audit entry. */
const AUDITED_MAX = 300;
const NOT_DELETED = { version: 0, slot: 0, requestId: "", principal: "", user: null };

const dataSchema = z.object({
  absentUntil: z.number().optional(),
  undelivered: z.int().optional(),
  others: z.record(z.string(), z.int()).optional(),
  decided: z
    .object({ number: z.int(), slot: z.int(), versions: z.int(), requests: z.int(), effects: z.int() })
    .optional(),
  /** Set before the receipts are stored. */
  ending: z.string().optional(),
});
type Pass = Job<z.infer<typeof dataSchema>>;

/** Once a round has been approved, the rest follows whatever is held. */
const hasBegun = ({ data }: Pass): boolean => data.undelivered !== undefined;

class Overtaken extends Error {}

interface Taken {
  readonly job: Pass;
  readonly erasures: readonly Planned[];
  readonly order: ReturnType<typeof orderOf>;
  readonly requestIds: Set<string>;
  isPlanning?: boolean;
}

export interface PassParts extends SelectionParts, OutsideParts {
  readonly history: SelectionParts["history"] & OutsideParts["history"];
  readonly jobs: JobRunner;
  readonly link: Pick<ErasureLink, "preview" | "erase" | "confirmed" | "unconfirmed" | "progress">;
  readonly copies: Pick<Copies, "count" | "erase">;
  /** Names those among the replicas or these servers that have failed; undefined if none has. */
  readonly blockedBy: (servers?: readonly ServerName[]) => Wait | undefined;
  /** 0: only on request. */
  readonly delayMs: () => number;
  /** A time that both this clock and the primary regulator's have reached, so that one wrong clock erases nothing early. */
  readonly agreedTime: () => number | undefined;
}

/** Without a period, only the effects that an erasure has left become due. */
const dueIfDeletedBy = (now: number, delayMs: number): number => (delayMs === 0 ? 0 : now - delayMs);

export const newErasureId = (): string => randomBytes(4).toString("hex");

export class Passes {
  readonly jobs: Jobs<Pass["data"]>;
  readonly #parts: PassParts;
  readonly #deletions: Deletions;
  readonly #waiting: Waiting;
  #audit: AuditTrail | undefined;
  /** The database may have erasures that no job has taken. */
  #mayHaveWork = true;
  #checked = { atMs: Number.NEGATIVE_INFINITY, revision: 0 };
  #taken: Taken | undefined;

  constructor(parts: PassParts, deletions: Deletions, waiting: Waiting) {
    this.#parts = parts;
    this.#deletions = deletions;
    this.#waiting = waiting;
    this.jobs = parts.jobs.define("erasure", {
      schema: dataSchema,
      stepMs: STEP_MS,
      step: (job) => this.#step(job),
      poll: () => this.#poll(),
      cancel: "the replicas may have erased a part already.",
    });
  }

  open(audit: AuditTrail): void {
    this.#audit = audit;
    this.jobs.open();
  }

  /** To be called when an erasure has been queued. A pass that has begun leaves it to the next one. */
  wake(startedBy: string): void {
    this.#mayHaveWork = true;
    this.jobs.start({ title: "The erasure of past values", startedBy, data: {} });
  }

  #inState(...states: ErasureRow["state"][]): Promise<ErasureRow[]> {
    return this.#parts.database.answering(({ erasures }) => erasures.list({ states, limit: 2 * OPEN_ERASURES_MAX }));
  }

  async #poll(): Promise<void> {
    if (this.#taken?.isPlanning) this.#taken.job.report(this.#progress(this.#taken.job, PLANNING));
    if (this.#mayHaveWork && this.jobs.running.length === 0) {
      const oldest = (await this.#inState("queued", "running")).at(-1);
      if (oldest) this.wake(oldest.requestedBy);
      else if (this.jobs.running.length === 0) this.#mayHaveWork = false;
    }
    await this.#deletions.poll();
    const [delayMs, nowMs, { revision }] = [
      this.#parts.delayMs(),
      this.#parts.jobs.clock.monotonicMs(),
      this.#deletions,
    ];
    const isTime =
      nowMs - this.#checked.atMs >= Math.min(CHECK_MS_MAX, delayMs ? passEveryMsOf(delayMs) : CHECK_MS_MAX);
    if (!isTime && revision === this.#checked.revision) return;
    await this.#waiting.review(delayMs);
    if (isTime && this.jobs.running.length === 0 && (await this.#isDue())) this.wake(SCHEDULE);
    this.#checked = { atMs: isTime ? nowMs : this.#checked.atMs, revision };
  }

  /** Between two passes, only what the last one could have taken counts: it was full, or a hold has ended since. */
  async #isDue(): Promise<boolean> {
    const { database, delayMs, agreedTime } = this.#parts;
    const [delay, now] = [delayMs(), agreedTime()];
    if (now === undefined) return false;
    const [last] = await database.answering(({ erasures }) => erasures.list({ kind: "scheduled", limit: 1 }));
    const lastAt = last?.requestedAt.getTime() ?? 0;
    const asOf = now - lastAt < passEveryMsOf(delay) ? Math.min(lastAt, now) : now;
    return (await this.#waiting.due(dueIfDeletedBy(asOf, delay), 1)).length > 0;
  }

  async #step(job: Pass): Promise<Status> {
    const { link, copies } = this.#parts;
    if (this.#taken?.job !== job) {
      let running = await this.#inState("running");
      if (running.length === 0 && job.data.ending !== undefined) return done(job.data.ending);
      if (running.length === 0) {
        const obstacle = this.jobs.obstacle();
        if (obstacle) return obstacle;
        await this.#take(job);
        running = await this.#inState("running");
        if (running.length === 0) return done("nothing was left to erase");
      }
      const erasures: Planned[] = [];
      for (const { id, kind } of running) erasures.push({ id, kind, targets: await this.#targetsOf(id) });
      this.#taken = { job, erasures, order: orderOf(erasures), requestIds: new Set() };
    }
    const taken = this.#taken;
    if (!job.data.decided) await this.#order(taken);
    if (!job.data.decided) return working("starting again, because a hold or a repair has come in between");
    const { number, ...decided } = job.data.decided;
    const awaited = link.unconfirmed(number);
    if (awaited.length > 0)
      return this.#progress(job, `waiting for ${awaited.join(", ")} to erase and confirm`, awaited);
    const confirmedBy = link.confirmed(number);
    // A backup that began meanwhile may have the values, so it must end before the receipt is dated.
    const obstacle = this.jobs.obstacle();
    if (obstacle) return obstacle;
    await copies.erase(scopeOf(taken.order, [...taken.requestIds]), { isFinal: true });
    const { absentUntil = 0, undelivered = 0, others = {} } = job.data;
    const sharedWith = taken.erasures.length - 1;
    return done(await this.#finish(taken, { ...decided, confirmedBy, sharedWith, absentUntil, undelivered, others }));
  }

  #progress(job: Pass, detail: string, servers?: readonly ServerName[]): Wait {
    const { doneBytes, totalBytes } = this.#parts.link.progress;
    job.progress = totalBytes > 0 ? { done: doneBytes, total: totalBytes } : null;
    const share = totalBytes > 0 ? ` (${10 * Math.floor((10 * doneBytes) / totalBytes)} %)` : "";
    return this.#parts.blockedBy(servers) ?? working(detail + share);
  }

  #targetsOf(id: string): Promise<ErasureTarget[]> {
    return this.#parts.database.answering(({ erasures }) => erasures.objectsOf(id));
  }

  /** The holds and the repairs of this moment count, whatever the preview showed. */
  async #take(job: Pass): Promise<void> {
    const { database, delayMs, agreedTime } = this.#parts;
    job.report(working("looking for the latest deletions, repairs and holds"));
    await this.#deletions.catchUp();
    const [ids, all]: [string[], ErasureTarget[]] = [[], []];
    for (const { id } of (await this.#inState("queued")).reverse()) {
      const targets = await this.#withoutHeld(id);
      if (all.push(...targets) > fitting(all).length && ids.length > 0) break;
      if (targets.length > 0) ids.push(id);
    }
    const started = { state: "running", jobId: job.stored.id } as const;
    if (ids.length > 0)
      return void (await database.answering(({ erasures }) => erasures.update(ids, "queued", started)));
    const [delay, now] = [delayMs(), agreedTime()];
    if (now === undefined || !(await this.#isDue())) return;
    const due = fitting(await this.#waiting.due(dueIfDeletedBy(now, delay), ERASED_OBJECTS_MAX));
    const erasure = {
      id: newErasureId(),
      kind: "scheduled",
      title: `Erase the past values of ${counted(due.length, "deleted object")}`,
      requestedBy: SCHEDULE,
      requestedAt: new Date(now),
      reason: delay
        ? `They were deleted more than ${formatDuration(delay)} ago.`
        : "An earlier erasure waited for their delivery.",
    };
    if (due.length > 0) await database.answering(({ erasures }) => erasures.add({ ...erasure, ...started }, due));
  }

  /** It is cancelled if nothing is left of it. */
  async #withoutHeld(id: string): Promise<ErasureTarget[]> {
    const { database, jobs } = this.#parts;
    const targets = await this.#targetsOf(id);
    const held = await heldAmong(this.#parts, targets);
    if (held.size === 0) return targets;
    const notice = `A hold keeps ${counted(held.size, "object")} out of it. ${[...held.values()][0]?.text}`;
    const ending = { state: "cancelled", notice, finishedAt: new Date(jobs.clock.now()) } as const;
    await database.answering<unknown>(({ erasures }) =>
      held.size < targets.length
        ? erasures.leaveOut(id, [...held.keys()], notice)
        : erasures.update([id], "queued", ending),
    );
    return targets.filter(({ object }) => !held.has(object));
  }

  /** Sets `decided`, unless the pass has to start again. */
  async #order(taken: Taken): Promise<void> {
    const { job, order } = taken;
    const { holds, link } = this.#parts;
    if (job.data.absentUntil === undefined)
      await job.save({ data: { absentUntil: await absentUntil(this.#parts, order.objects) } });
    const held = hasBegun(job) ? [] : await holds.users();
    taken.isPlanning = true;
    job.report(working(PLANNING));
    try {
      const options = { approve: (plan: ErasurePreview) => this.#approve(taken, plan, held), signal: job.signal };
      const { number, slot, versions, requests, effects } = await link.erase(forMasters(order, held), options);
      await job.save({ data: { ...job.data, decided: { number, slot, versions, requests, effects } } });
    } catch (error) {
      if (!(error instanceof Overtaken)) throw error;
      this.#taken = undefined;
      await job.save({ data: {} });
      await this.#putBack(taken);
    } finally {
      taken.isPlanning = false;
    }
  }

  /** Planning takes a while. A repair matters only to what nobody has asked to erase. */
  async #isOvertaken({ erasures, order }: Taken, plannedForHeld: readonly string[]): Promise<boolean> {
    await this.#deletions.catchUp();
    if (!new Set(await this.#parts.holds.users()).isSubsetOf(new Set(plannedForHeld))) return true;
    if ((await heldAmong(this.#parts, order.objects)).size > 0) return true;
    if (erasures[0]?.kind !== "scheduled") return false;
    const waiting = await deletionsOf(this.#parts, order.objects);
    return order.objects.some(({ object }) => !waiting.has(object));
  }

  async #putBack({ erasures }: Taken): Promise<void> {
    const { database, jobs } = this.#parts;
    const notice = "A hold or a repair came in between. What is still due goes with the next pass.";
    const cancelled = { state: "cancelled", notice, finishedAt: new Date(jobs.clock.now()) } as const;
    const changes = erasures[0]?.kind === "scheduled" ? cancelled : ({ state: "queued" } as const);
    await database.answering((store) =>
      store.erasures.update(
        erasures.map(({ id }) => id),
        "running",
        changes,
      ),
    );
  }

  /** The last step before values are lost. */
  async #approve(taken: Taken, plan: ErasurePreview, plannedForHeld: readonly string[]): Promise<void> {
    const { copies, database, holds, jobs, delayMs } = this.#parts;
    const { requestIds, kept, held } = plan;
    const { job, order } = taken;
    taken.isPlanning = false;
    if (held) {
      holds.involve(held);
      throw new Overtaken();
    }
    for (let wait = this.jobs.obstacle(); wait; wait = this.jobs.obstacle()) await job.sleep(STEP_MS, wait);
    if (!hasBegun(job) && (await this.#isOvertaken(taken, plannedForHeld))) throw new Overtaken();
    job.report(working("removing the copies outside the replicas"));
    for (const requestId of requestIds) taken.requestIds.add(requestId);
    const others = await copies.erase(scopeOf(order, requestIds), { isFinal: false });
    // They are due already, and go as soon as they have been delivered.
    const deletedAt = new Date(jobs.clock.now() - delayMs());
    const effects = kept.map((object) => ({ object, deletedAt, ...NOT_DELETED }));
    if (effects.length > 0) await database.answering(({ deletions }) => deletions.add(effects));
    await job.save({ data: { others, ...job.data, undelivered: Math.max(kept.length, job.data.undelivered ?? 0) } });
    job.report(working("the masters are deciding"));
  }

  /** The audit entry comes first, so a crash can repeat it but not lose it. */
  async #finish({ job, erasures }: Taken, receipt: ErasureReceipt): Promise<string> {
    const { database, jobs } = this.#parts;
    const ids = erasures.map(({ id }) => id);
    const erased = `${counted(receipt.versions, "version")}, and the inputs and replies of ${counted(receipt.requests, "request")}`;
    const ending = `Erased ${erased}; confirmed by ${receipt.confirmedBy.join(", ")}`;
    if (job.data.ending === undefined) {
      await this.#audit?.append({
        actor: { name: "manager", role: "admin", via: "local" },
        action: "erasures.finish",
        subject: ids.length === 1 ? `erasure ${ids[0]}` : counted(ids.length, "erasure"),
        reason: null,
        detail: JSON.stringify({ ...receipt, erasures: ids.slice(0, AUDITED_MAX) }),
        summary: ending,
        outcome: "succeeded",
      });
      await job.save({ data: { ...job.data, ending } });
    }
    await database.answering((store) => store.erasures.finish(ids, receipt, new Date(jobs.clock.now())));
    this.#taken = undefined;
    this.#mayHaveWork = true;
    this.#checked.atMs = Number.NEGATIVE_INFINITY;
    return ending;
  }
}
