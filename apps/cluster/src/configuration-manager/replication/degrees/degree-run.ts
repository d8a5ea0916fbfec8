/**
 * The job of one degree change: it releases the servers that are leaving, changes the placement, then waits until the
 * target number of servers are running and count towards the degree. Progress is the observed state, never the desired one.
 */
import type { DegreePlan as PlanRow } from "@redoubt/database";
import { keepsState, type PlannedStep, type ServerComponent, stagesOf } from "@redoubt/protocol";
import { SERVER_COMPONENTS, type ServerName } from "@redoubt/shared";
import { z } from "zod";
import { done, failed, type Job, type Status } from "../../cluster/jobs/job.ts";
import type { JobRunner } from "../../cluster/jobs/runner.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import { isAnyAdvancing, recoveriesOf } from "../../membership/server-tasks.ts";
import { type GroupWaitParts, groupWait, type Wait, working } from "../../membership/waits.ts";
import type { StoredJob } from "../../storage/stored-jobs.ts";
import type { MemberAdmission } from "./member-admission.ts";
import { type GatedParts, removalObstacle } from "./removal.ts";
import type { DegreeChange } from "./types.ts";

const WATCH_MS = 200;
/** In-flight requests get this long to finish; the rest are rerun elsewhere. */
const DRAIN_MS = 300;
const LIMIT_MS = 170_000;
/** How long stateful servers may make no progress with copying their data. */
const STATE_LIMIT_MS = 60 * 60_000;

export const changeSchema = z.object({
  changeId: z.string(),
  component: z.enum(SERVER_COMPONENTS),
  previous: z.int(),
  wanted: z.int(),
  /** How many servers may have been placed. */
  size: z.int(),
  live: z.int(),
});
export type Change = z.infer<typeof changeSchema>;

export interface DegreeRunParts extends BaseParts<"database">, GroupWaitParts, GatedParts {
  readonly jobs: Pick<JobRunner, "clock">;
  readonly admission: Pick<MemberAdmission, "release" | "endRelease" | "waitsFor">;
  /** Why servers cannot be placed, if they cannot. */
  readonly shortage: () => string | undefined;
  readonly live: () => number;
  readonly leaving: readonly ServerName[];
  readonly place: (size: number) => Promise<void>;
}

export async function changeDegree(parts: DegreeRunParts, job: Job<Change>): Promise<Status> {
  const { leaving, admission, database } = parts;
  const { changeId, component, previous, wanted } = job.data;
  try {
    if (leaving.length > 0) {
      await until(parts, job, async () => removalObstacle(parts, leaving));
      admission.release(leaving);
      await job.sleep(DRAIN_MS, working(`draining ${leaving.join(", ")}`));
      await until(parts, job, () => waitForGroup(parts, component, leaving));
    }
    for (const size of stagesOf(component, previous, wanted)) {
      if (size !== wanted && size < job.data.size) continue;
      // Recorded first: the next manager must not place fewer servers than may already be members.
      if (wanted > previous)
        await database.persistently(({ degrees }) => degrees.changePlan(changeId, ["running"], { progress: { size } }));
      await job.save({ data: { ...job.data, size } });
      job.signal.throwIfAborted();
      job.report(working(size === wanted ? "placing servers" : `growing to ${size} servers first`));
      await parts.place(size);
      await until(parts, job, () => waitForSize(parts, component, size));
    }
    return done(`${wanted} of ${wanted} up`);
  } finally {
    if (leaving.length > 0) admission.endRelease(leaving);
  }
}

export async function waitForSize(parts: DegreeRunParts, component: ServerComponent, size: number) {
  const live = parts.live();
  if (live === size) return waitForGroup(parts, component);
  const placed = parts.registry.of(component);
  const starting = placed.filter(({ state }) => state !== "up").map(({ server }) => server);
  const shortage = placed.length === size ? undefined : parts.shortage();
  const progress = starting.length > 0 ? `waiting for ${starting.join(", ")} to start` : "waiting for nodes";
  const wait: Wait = shortage ? { state: "blocked", detail: shortage } : groupWait(parts, component, progress);
  return { ...wait, detail: `${live} of ${size} up; ${wait.detail}` };
}

async function waitForGroup(parts: DegreeRunParts, component: ServerComponent, leaving?: readonly ServerName[]) {
  const progress = await parts.admission.waitsFor(component);
  return progress === undefined ? undefined : groupWait(parts, component, progress, leaving);
}

/** After a time without progress the job fails, and needs attention until its servers are up after all. */
async function until({ jobs, registry }: DegreeRunParts, job: Job<Change>, waitsFor: () => Promise<Wait | undefined>) {
  const { component } = job.data;
  const limitMs = keepsState(component) ? STATE_LIMIT_MS : LIMIT_MS;
  for (let advancedAt = jobs.clock.monotonicMs(), wait = await waitsFor(); wait; wait = await waitsFor()) {
    if (isAnyAdvancing(recoveriesOf(registry.of(component)))) advancedAt = jobs.clock.monotonicMs();
    if (job.isRunning && jobs.clock.monotonicMs() - advancedAt > limitMs) {
      job.report(failed(`after ${limitMs / 1000} s: ${wait.detail}`));
      const detail = `it failed (${job.stored.detail}). Remove the cause, then apply the change again.`;
      job.wait = { ...wait, state: "blocked", detail };
    }
    await job.sleep(WATCH_MS, wait);
  }
}

type StoredChange = Omit<StoredJob<Change>, "id" | "kind">;

/** The servers that a plan starts or stops. */
export function serversOf(plan: { readonly steps: unknown } | undefined, action: "start" | "stop"): ServerName[] {
  const steps = (plan?.steps ?? []) as readonly PlannedStep[];
  return steps.flatMap((step) => (step.action === action ? step.server : []));
}

/** The job of a plan that was applied. */
export function jobOf(row: PlanRow): StoredChange {
  const { id: changeId, fromCount: previous, toCount: wanted, state } = row;
  const component = row.component as ServerComponent;
  const progress = (row.progress ?? {}) as { detail?: string; live?: number; size?: number };
  // A single stage may be placed without a record of it, as older versions did.
  const { detail = "", live = 0, size = wanted === previous + 2 ? wanted : previous } = progress;
  return {
    subject: component,
    title: `Scaling ${component.replaceAll("-", " ")}s from ${previous} to ${wanted}`,
    state: state === "running" || state === "done" ? state : state === "stopped" ? "cancelled" : "failed",
    detail,
    startedBy: row.startedBy ?? row.requestedBy,
    startedAt: (row.startedAt ?? row.createdAt).getTime(),
    endedAt: row.finishedAt?.getTime(),
    data: { changeId, component, previous, wanted, size, live },
  };
}

export function changeOf({ data, state, detail, startedBy, startedAt, endedAt }: StoredChange): DegreeChange {
  const { size: _size, ...change } = data;
  const stepsTotal = Math.max(1, Math.abs(data.wanted - data.previous));
  return {
    ...change,
    state: state === "cancelled" ? "stopped" : state,
    stepsDone: state === "done" ? stepsTotal : Math.max(0, stepsTotal - Math.abs(data.wanted - data.live)),
    stepsTotal,
    detail,
    startedAt: new Date(startedAt).toISOString(),
    endedAt: endedAt === undefined ? null : new Date(endedAt).toISOString(),
    startedBy,
  };
}
