/**
 * Executes one degree change: releases the servers that are leaving, changes the placement, then waits until the target
 * number of servers are running and count towards the degree. Progress reflects the observed state, never the desired
 * state.
 */
import { setTimeout as pause } from "node:timers/promises";
import type { DegreePlan as PlanRow } from "@redoubt/database";
import { keepsState, type ServerComponent, stagesOf } from "@redoubt/protocol";
import type { DegreeChangeState, FeedComponent, ServerName } from "@redoubt/shared";
import type { BaseParts } from "../../links/base-parts.ts";
import type { RunningAction } from "../../cluster/long-actions/long-actions.ts";
import { isAnyAdvancing, recoveriesOf } from "../../membership/server-tasks.ts";
import { type GroupWaitParts, groupWait, type Wait, working } from "../../membership/waits.ts";
import type { MemberAdmission } from "./member-admission.ts";
import type { DegreeChange } from "./types.ts";

const WATCH_MS = 200;
const WATCH_FAILED_MS = 2_000;
/** In-flight requests get this long to finish; the rest are rerun elsewhere. */
const DRAIN_MS = 300;
const LIMIT_MS = 170_000;
/** How long stateful servers may make no progress with copying their data. */
const STATE_LIMIT_MS = 60 * 60_000;

export interface DegreeRunParts extends BaseParts<"database" | "feed">, GroupWaitParts {
  readonly admission: Pick<MemberAdmission, "release" | "endRelease" | "waitsFor">;
  /** Why servers cannot be placed, if they cannot. */
  readonly shortage: () => string | undefined;
  readonly live: () => number;
  readonly leaving: () => readonly ServerName[];
  readonly place: (size: number) => Promise<void>;
}

export class DegreeRun {
  readonly #parts: DegreeRunParts | undefined;
  #change: DegreeChange;
  #isClosed = false;
  /** Undefined once the change needs no more attention. */
  #wait: Wait | undefined;
  readonly #sizeReached: number;

  /** @param parts undefined for a past change that is only displayed */
  constructor(row: PlanRow, parts: DegreeRunParts | undefined) {
    this.#parts = parts;
    this.#sizeReached = sizeReached(row);
    const { detail, live } = progressOf(row);
    this.#change = {
      changeId: row.id,
      component: row.component as FeedComponent,
      state: stateOf(row.state),
      previous: row.fromCount,
      wanted: row.toCount,
      live: parts?.live() ?? live,
      stepsDone: 0,
      stepsTotal: Math.max(1, Math.abs(row.toCount - row.fromCount)),
      detail,
      startedAt: (row.startedAt ?? row.createdAt).toISOString(),
      endedAt: row.finishedAt?.toISOString() ?? null,
      startedBy: row.startedBy ?? row.requestedBy,
    };
    if (this.#change.state === "done") this.#change.stepsDone = this.#change.stepsTotal;
  }

  get change(): DegreeChange {
    return this.#change;
  }

  get isRunning(): boolean {
    return this.#change.state === "running";
  }

  /** A change that has timed out stays listed until its servers are up after all, or another change replaces it. */
  get action(): RunningAction | undefined {
    const { component, previous, wanted } = this.#change;
    const title = `Scaling ${component.replaceAll("-", " ")}s from ${previous} to ${wanted}`;
    return this.#wait && { kind: "degree-change", name: component, title, wait: this.#wait };
  }

  start(): void {
    if (this.#parts) void this.#carryOut(this.#parts);
  }

  close(): void {
    this.#isClosed = true;
    this.#wait = undefined;
  }

  async end(state: Exclude<DegreeChangeState, "running">, detail: string): Promise<void> {
    if (!this.isRunning) return;
    this.close();
    this.#change = {
      ...this.#change,
      state,
      detail,
      endedAt: new Date().toISOString(),
      live: this.#parts?.live() ?? 0,
    };
    this.#reportProgress();
    const { changeId, live } = this.#change;
    const finished = { state, progress: { detail, live }, finishedAt: new Date() };
    // If the manager exits before this is recorded, the next one finds the plan running and monitors it to completion.
    await this.#parts?.database
      .persistently((store) => store.degrees.changePlan(changeId, ["running"], finished))
      .catch(() => undefined);
  }

  async #carryOut(parts: DegreeRunParts): Promise<void> {
    const leaving = parts.leaving();
    try {
      if (leaving.length > 0) {
        this.#progress(working(`draining ${leaving.join(", ")}`));
        parts.admission.release(leaving);
        await pause(DRAIN_MS);
        await this.#until(() => this.#waitForGroup(parts, leaving));
      }
      const { component, previous, wanted, stepsTotal } = this.#change;
      for (const size of stagesOf(component, previous, wanted))
        if (size === wanted || size >= this.#sizeReached) await this.#reach(parts, size);
      if (this.#isClosed) return;
      this.#change = { ...this.#change, live: wanted, stepsDone: stepsTotal };
      await this.end("done", `${wanted} of ${wanted} up`);
    } catch (error) {
      await this.#fail(parts, error instanceof Error ? error.message : String(error));
    } finally {
      if (leaving.length > 0) parts.admission.endRelease(leaving);
    }
  }

  async #reach(parts: DegreeRunParts, size: number): Promise<void> {
    const { changeId, previous, wanted } = this.#change;
    // Recorded first: the next manager must not place fewer servers than may already be members.
    if (wanted > previous && !this.#isClosed)
      await parts.database.persistently((store) =>
        store.degrees.changePlan(changeId, ["running"], { progress: { size } }),
      );
    if (this.#isClosed) return;
    this.#progress(working(size === wanted ? "placing servers" : `growing to ${size} servers first`));
    await parts.place(size);
    await this.#until(() => this.#waitForSize(parts, size));
  }

  async #waitForSize(parts: DegreeRunParts, size: number): Promise<Wait | undefined> {
    const live = parts.live();
    if (live === size) return this.#waitForGroup(parts);
    const { component } = this.#change;
    const placed = parts.registry.of(component);
    const starting = placed.filter(({ state }) => state !== "up").map(({ server }) => server);
    const shortage = placed.length === size ? undefined : parts.shortage();
    const progress = starting.length > 0 ? `waiting for ${starting.join(", ")} to start` : "waiting for nodes";
    const wait: Wait = shortage ? { state: "blocked", detail: shortage } : groupWait(parts, component, progress);
    return { ...wait, detail: `${live} of ${size} up; ${wait.detail}` };
  }

  async #waitForGroup(parts: DegreeRunParts, leaving: readonly ServerName[] = []): Promise<Wait | undefined> {
    const { component } = this.#change;
    const progress = await parts.admission.waitsFor(component);
    return progress === undefined ? undefined : groupWait(parts, component, progress, leaving);
  }

  async #fail(parts: DegreeRunParts, detail: string): Promise<void> {
    if (this.#isClosed) return;
    const subject = this.#wait?.subject;
    const ended = this.end("failed", detail);
    const remedy = "Remove the cause, then apply the change again.";
    this.#wait = { state: "blocked", subject, detail: `it failed (${detail}). ${remedy}` };
    void this.#awaitLateSuccess(parts);
    await ended;
  }

  async #awaitLateSuccess(parts: DegreeRunParts): Promise<void> {
    while (this.#wait) {
      await pause(WATCH_FAILED_MS, undefined, { ref: false });
      const wait = await this.#waitForSize(parts, this.#change.wanted).catch(() => this.#wait);
      if (wait === undefined) this.#wait = undefined;
    }
  }

  /** Resolves when nothing is left to wait for, or this change is closed. Rejects after a time without progress. */
  async #until(waitsFor: () => Promise<Wait | undefined>): Promise<void> {
    const limitMs = keepsState(this.#change.component as ServerComponent) ? STATE_LIMIT_MS : LIMIT_MS;
    let advancedAt = performance.now();
    while (!this.#isClosed) {
      const waited = await waitsFor();
      if (waited === undefined) return;
      const servers = this.#parts?.registry.of(this.#change.component) ?? [];
      if (isAnyAdvancing(recoveriesOf(servers))) advancedAt = performance.now();
      if (performance.now() - advancedAt > limitMs) throw new Error(`after ${limitMs / 1000} s: ${waited.detail}`);
      if (waited.detail !== this.#change.detail) this.#progress(waited);
      await pause(WATCH_MS);
    }
  }

  #progress(wait: Wait): void {
    if (this.#isClosed) return;
    this.#wait = wait;
    const { detail } = wait;
    const live = this.#parts?.live() ?? 0;
    const { wanted, stepsTotal } = this.#change;
    const stepsDone = Math.max(0, Math.min(stepsTotal, stepsTotal - Math.abs(wanted - live)));
    this.#change = { ...this.#change, live, detail, stepsDone };
    this.#reportProgress();
  }

  #reportProgress(): void {
    const { component, changeId, state, live, wanted, detail } = this.#change;
    const severity = state === "failed" ? "warning" : "info";
    void this.#parts?.feed.record({
      kind: "degree.progress",
      severity,
      component,
      changeId,
      state,
      live,
      wanted,
      detail,
    });
  }
}

const stateOf = (state: string): DegreeChangeState =>
  state === "running" || state === "done" || state === "stopped" ? state : "failed";

function progressOf({ progress }: PlanRow): { detail: string; live: number } {
  const { detail, live } = (progress ?? {}) as { detail?: unknown; live?: unknown };
  return { detail: typeof detail === "string" ? detail : "", live: typeof live === "number" ? live : 0 };
}

/** How many servers a running change had placed when it last recorded its progress. */
export function sizeReached({ progress, fromCount, toCount }: PlanRow): number {
  const { size } = (progress ?? {}) as { size?: unknown };
  // A single stage may be placed without a record of it, as older versions did.
  return typeof size === "number" ? size : toCount === fromCount + 2 ? toCount : fromCount;
}
