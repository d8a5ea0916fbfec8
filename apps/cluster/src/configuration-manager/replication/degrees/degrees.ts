/**
 * Replication degrees as administrators manage them: dry-run plans, monitored changes and rollbacks. Desired counts and
 * plans are in the database; the registry tracks which servers are placed and alive.
 *
 * Execution servers and, in the basic profile, acceptance test servers are added and removed immediately. State
 * replicas and state masters count only once they are in sync, and leave their group before they stop
 * (member-admission.ts); only one such change runs at a time. An additional traffic regulator or configuration manager
 * is a standby.
 */
import { randomUUID } from "node:crypto";
import type { ManagerOpening, DegreePlan as PlanRow } from "@redoubt/database";
import {
  countForFaults,
  type DegreePlanning,
  degreeStatus,
  faultsToleratedBy,
  keepsState,
  planDegreeChange,
  type ServerComponent,
  serverNumber,
} from "@redoubt/protocol";
import { type FeedComponent, SERVER_COMPONENTS } from "@redoubt/shared";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import { cancelled, failed, type Job } from "../../cluster/jobs/job.ts";
import type { JobRunner, Jobs } from "../../cluster/jobs/runner.ts";
import type { Pods } from "../../cluster/kubernetes/pods.ts";
import type { Incidents } from "../../incidents/records/incidents.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import type { ServerView } from "../../membership/views.ts";
import { type CopyEstimate, withCopyEstimate } from "./copy-estimate.ts";
import { checkTarget, deciderOf, maximumOf, planSummary, toPlan } from "./degree-answers.ts";
import { type Change, changeDegree, changeOf, changeSchema, jobOf, waitForSize } from "./degree-run.ts";
import type { MemberAdmission } from "./member-admission.ts";
import { decisionOf } from "./policies.ts";
import { Shortage } from "./shortage.ts";
import { SurgeServers } from "./surge-servers.ts";
import type { DegreeChange, DegreeDetail, DegreePlan, DegreeStatus } from "./types.ts";

const PLAN_LIFETIME_MS = 10 * 60_000;

export interface DegreesParts extends BaseParts<"cluster" | "database" | "feed" | "registry" | "membership"> {
  readonly pods?: Pick<Pods, "expect" | "plan"> | undefined;
  readonly admission: MemberAdmission;
  readonly incidents: Incidents;
  readonly jobs: JobRunner;
}

const byNumber = <Server extends { readonly server: string }>(servers: readonly Server[]): Server[] =>
  [...servers].sort((left, right) => serverNumber(left.server) - serverNumber(right.server));

export class Degrees {
  readonly #parts: DegreesParts;
  readonly #jobs: Jobs<Change>;
  /** The last change of each component under this manager. */
  readonly #last = new Map<FeedComponent, Job<Change>>();
  /** The size that a group keeps for now: until the servers that leave are out, or until a stage of its growth is complete. */
  readonly #held = new Map<string, number>();
  readonly #shortage: Shortage;
  readonly surge = new SurgeServers(this);

  constructor(parts: DegreesParts) {
    this.#parts = parts;
    this.#shortage = new Shortage(parts);
    this.#jobs = parts.jobs.define("degree-change", {
      schema: changeSchema,
      step: (job) => changeDegree(this.#partsFor(job.data), job),
      onChange: (job) => this.#announce(job),
      poll: () => this.#noteLateSuccesses(),
      cancel: { needs: "degree.apply", run: ({ data }, actor) => this.stop(data.changeId, actor) },
    });
  }

  /** Loads the desired degrees, seeding them from the cluster file at the first start, and resumes running changes. */
  async open({ degrees, plansRunning }: Pick<ManagerOpening, "degrees" | "plansRunning">): Promise<void> {
    const { database, cluster } = this.#parts;
    const decision = { faults: null, deciderKind: "file" as const, decidedBy: "cluster.json", at: new Date() };
    const missing = SERVER_COMPONENTS.filter((name) => !degrees.some(({ component }) => component === name));
    for (const component of missing)
      await database.persistently((store) =>
        store.degrees.ensure(component, { ...decision, wanted: cluster.degrees[component] }),
      );
    const running = plansRunning === 0 ? [] : await database.persistently((store) => store.degrees.runningPlans());
    for (const plan of running.reverse()) this.#jobs.start(jobOf(plan));
    for (const job of this.#jobs.running) {
      const { wanted } = degrees.find(({ component }) => component === job.data.component) ?? {};
      if (wanted === job.data.wanted) this.#track(job);
      else job.report(failed("the database has another degree now, for example after a restore"));
    }
    if (missing.length > 0) await this.place();
    else this.#wantRows(degrees);
    this.#jobs.open();
  }

  /** Places servers according to the desired degrees in the database. */
  async place(): Promise<void> {
    this.#wantRows(await this.#parts.database.persistently((store) => store.degrees.list()));
  }

  #wantRows(rows: ManagerOpening["degrees"]): void {
    this.surge.take(rows);
    const counts = rows.map(({ component, wanted }) => [component, this.#held.get(component) ?? wanted]);
    this.#want(Object.fromEntries(counts));
  }

  #track(job: Job<Change>): DegreeChange {
    const { component, size } = job.data;
    if (keepsState(component)) this.#held.set(component, size);
    this.#last.set(component, job);
    job.data.live = this.liveOf(component);
    return changeOf(job.stored);
  }

  /** A new cluster starts with the cluster file's degrees until the database is available. */
  placeFromFile(): void {
    this.#want(this.#parts.cluster.degrees);
  }

  /** To be called when a node is up again. */
  retryPlacement(): void {
    if (this.#shortage.counts) this.#want(this.#shortage.counts);
  }

  #want(counts: Readonly<Record<string, number>>): void {
    const { membership } = this.#parts;
    const wanted = this.#isCollocated ? { ...counts, "acceptance-test-server": 0 } : counts;
    const isSame = SERVER_COMPONENTS.every((name) => (membership.wanted[name] ?? 0) === (wanted[name] ?? 0));
    if (membership.isPlaced && isSame) {
      if (this.#shortage.counts) this.#shortage.update(counts, undefined);
      return;
    }
    this.#parts.pods?.expect(wanted);
    // A first host may start before the hosts for its servers have joined. Until then, only its manager runs.
    const { host } = this.#parts.cluster;
    const isBeginning = host !== undefined && membership.of("state-master").length === 0;
    const isWaiting = isBeginning && membership.nodes.length < (host.expectedNodes ?? 0);
    const placed = isWaiting ? undefined : membership.want(wanted);
    if (isBeginning && !placed?.ok && !membership.isPlaced) membership.want({ "configuration-manager": 1 });
    if (placed) this.#shortage.update(counts, placed.ok ? undefined : placed.error);
  }

  get #isCollocated(): boolean {
    return this.#parts.cluster.profile === "optimized";
  }

  wantedOf(component: ServerComponent): number {
    // With collocation, each replica hosts an acceptance test server.
    return this.#parts.membership.wanted[this.#countedAs(component)] ?? 0;
  }

  liveOf(component: ServerComponent): number {
    return this.#parts.registry.live(this.#countedAs(component));
  }

  #countedAs(component: ServerComponent): ServerComponent {
    return this.#isCollocated && component === "acceptance-test-server" ? "state-replica" : component;
  }

  statusOf(component: ServerComponent): DegreeStatus {
    const counted = this.#countedAs(component);
    const { registry } = this.#parts;
    const servers = byNumber(registry.of(counted));
    const ofGroup = (size: number, members: readonly ServerView[]) =>
      degreeStatus(component, size, members.filter((view) => registry.isSound(view)).length, this.#isCollocated);
    const status = { ...ofGroup(this.wantedOf(component), servers), live: this.liveOf(component) };
    const { isRunning = false, data: change } = this.#last.get(counted) ?? {};
    if (!isRunning || !change || !keepsState(counted)) return status;
    // Until the joining servers are in sync, and once the leaving ones are out, the group consists of the others.
    const core = servers.slice(0, Math.min(change.previous, change.wanted));
    const { quorum, faultsToleratedNow } = ofGroup(core.length, core);
    const isStillWhole = change.wanted < change.previous && status.faultsToleratedNow >= faultsToleratedNow;
    return isStillWhole ? status : { ...status, quorum, faultsToleratedNow };
  }

  all(): Record<ServerComponent, DegreeStatus> {
    return Object.fromEntries(SERVER_COMPONENTS.map((component) => [component, this.statusOf(component)])) as never;
  }

  async details(): Promise<DegreeDetail[]> {
    const rows = await this.#parts.database.answering((store) => store.degrees.list());
    const asOf = new Date().toISOString();
    const details = SERVER_COMPONENTS.map(async (component) => {
      const row = rows.find((candidate) => candidate.component === component);
      const fixedBecause = this.#fixedBecause(component);
      return {
        ...this.statusOf(component),
        component,
        asOf,
        unit: fixedBecause === null && !keepsState(component) ? ("count" as const) : ("faults" as const),
        adjustable: fixedBecause === null,
        fixedBecause,
        minimum: 1,
        maximum: keepsState(component) ? faultsToleratedBy(maximumOf(component)) : maximumOf(component),
        version: String(row?.version ?? 0),
        decidedBy: {
          kind: deciderOf(row),
          name: row?.decidedBy ?? "cluster.json",
          at: (row?.at ?? new Date(0)).toISOString(),
        },
        change: await this.#lastChange(component),
      };
    });
    return Promise.all(details);
  }

  /** Changes nothing. The target counts servers for unit "count", and faults tolerated for unit "faults". */
  async plan(
    request: { component: FeedComponent; unit: "count" | "faults"; target: number },
    actor: Actor,
  ): Promise<DegreePlan> {
    const { component } = request;
    this.#refuseFixed(component);
    const target =
      request.unit === "count" ? request.target : countForFaults(component, request.target, this.#isCollocated);
    checkTarget(component, target);
    const planning = this.planningFor(component, target);
    const row = await this.#parts.database.answering(async (store) => {
      const degree = await store.degrees.get(component);
      return store.degrees.addPlan({
        id: randomUUID(),
        component,
        fromCount: this.wantedOf(component),
        toCount: target,
        faults: request.unit === "faults" ? request.target : null,
        degreeVersion: degree?.version ?? 0,
        steps: planning.steps,
        verdicts: planning,
        requestedBy: actor.name,
        createdAt: new Date(),
        expiresAt: new Date(Date.now() + PLAN_LIFETIME_MS),
      });
    });
    return toPlan(row, planning);
  }

  /** Refuses a plan that is expired or was made on another version. Resolves once the change is recorded. */
  async apply(request: { planId: string; version: string }, actor: Actor): Promise<DegreeChange> {
    const { database, feed } = this.#parts;
    const row = await database.answering((store) => store.degrees.plan(request.planId));
    if (!row) throw new AdministrationError("not-found", "There is no such plan.", "planId");
    const component = row.component as ServerComponent;
    this.#refuseFixed(component);
    if (row.state !== "planned") throw new AdministrationError("conflict", `This plan is already ${row.state}.`);
    if (row.expiresAt.getTime() < Date.now())
      throw new AdministrationError("conflict", "This plan has expired; plan again.");
    if (String(row.degreeVersion) !== request.version)
      throw new AdministrationError("conflict", "The degree has changed since this plan was made; plan again.");
    this.#jobs.admit(component);
    const { blockers } = this.planningFor(component, row.toCount);
    if (blockers[0]) throw new AdministrationError("refused", `${blockers[0].sentence} ${blockers[0].remedy}`);
    const started = await this.#start(row, actor);
    void feed.record({
      kind: "degree.changed",
      severity: "notice",
      component,
      wanted: row.toCount,
      previous: row.fromCount,
      decidedBy: actor.name,
      version: String(row.degreeVersion + 1),
    });
    return this.#track(this.#jobs.start(jobOf(started)));
  }

  async #start(row: PlanRow, actor: Actor): Promise<PlanRow> {
    const decision = decisionOf(actor, row.toCount, row.faults, new Date());
    const started = await this.#parts.database.answering((store) => store.degrees.apply(row, decision));
    if (started.ok) return started.value;
    const text =
      started.error.code === "conflict"
        ? `${started.error.current.decidedBy} changed this degree to ${started.error.current.wanted} meanwhile; plan again.`
        : "This component has no degree.";
    throw new AdministrationError("conflict", text);
  }

  async summaryOf(planId: string): Promise<string> {
    const row = await this.#parts.database.answering((store) => store.degrees.plan(planId));
    return row
      ? planSummary(row.component as FeedComponent, row.fromCount, row.toCount)
      : `Unknown degree plan ${planId}`;
  }

  /** Servers are being added, removed or moved. */
  get isChanging(): boolean {
    return this.#parts.jobs.active("degree-change", "moves").length > 0;
  }

  /**
   * Stops the change at the current number of servers, recorded as this user's decision. Stateful groups return to
   * their previous size, because an intermediate size tolerates no more faults.
   */
  async stop(changeId: string, actor: Actor): Promise<DegreeChange> {
    const job = this.#jobs.running.find(({ data }) => data.changeId === changeId);
    if (!job) throw new AdministrationError("conflict", "This change is not in progress.", "changeId");
    const { component, previous } = job.data;
    if (keepsState(component)) {
      job.report(cancelled(`${actor.name} stopped it; returning to ${previous} servers`));
      await this.apply(await this.plan({ component, unit: "count", target: previous }, actor), actor);
      return changeOf(job.stored);
    }
    const reached = Math.max(1, this.liveOf(component));
    await this.#parts.database.answering(async (store) => {
      const degree = await store.degrees.get(component);
      if (!degree) return;
      await store.degrees.change(component, degree.version, decisionOf(actor, reached, null, new Date()));
    });
    await this.place();
    job.report(cancelled(`${actor.name} stopped it with ${reached} servers`));
    return changeOf(job.stored);
  }

  /** Plans the rollback. Applying it is a separate step. */
  async rollback(changeId: string, actor: Actor): Promise<DegreePlan> {
    const row = await this.#parts.database.answering((store) => store.degrees.plan(changeId));
    if (!row || row.state === "planned")
      throw new AdministrationError("not-found", "There is no such change.", "changeId");
    return this.plan({ component: row.component as FeedComponent, unit: "count", target: row.fromCount }, actor);
  }

  /** Plans a change without recording it. */
  planningFor(component: ServerComponent, target: number): DegreePlanning & CopyEstimate {
    const { membership, registry, pods } = this.#parts;
    const question = {
      component,
      target,
      nodes: membership.nodes,
      wanted: membership.wanted,
      placement: membership.placement,
      live: this.liveOf(component),
      down: registry
        .of(component)
        .filter(({ state }) => state !== "up")
        .map(({ server }) => server),
      collocated: this.#isCollocated,
    };
    return withCopyEstimate(this.#parts, component, pods?.plan(question) ?? planDegreeChange(question));
  }

  #partsFor({ component, wanted }: Change) {
    const servers = byNumber(this.#parts.membership.of(component)).map(({ server }) => server);
    return {
      ...this.#parts,
      shortage: () => this.#shortage.sentence,
      live: () => this.liveOf(component),
      leaving: servers.slice(wanted),
      place: (size: number) => {
        if (size === wanted) this.#held.delete(component);
        else this.#held.set(component, size);
        return this.place();
      },
    };
  }

  #announce(job: Job<Change>): void {
    const { feed, database } = this.#parts;
    job.data.live = this.liveOf(job.data.component);
    const { component, changeId, state, live, wanted, detail, stepsDone, stepsTotal } = changeOf(job.stored);
    // The last step is the wait until the new servers count, which includes their copy of the data.
    job.progress = { done: stepsDone, total: stepsTotal + 1 };
    const severity = state === "failed" ? "warning" : "info";
    void feed.record({ kind: "degree.progress", severity, component, changeId, state, live, wanted, detail });
    if (job.isRunning) return;
    // If the manager exits before this is recorded, the next one finds the plan running and adopts it.
    const finished = { state, progress: { detail, live }, finishedAt: new Date() };
    database.persistently(({ degrees }) => degrees.changePlan(changeId, ["running"], finished)).catch(() => undefined);
  }

  async #noteLateSuccesses(): Promise<void> {
    for (const job of this.#jobs.all.filter(({ isRunning, wait }) => wait && !isRunning)) {
      const { component, wanted } = job.data;
      const isReplaced = this.#last.get(component) !== job;
      if (isReplaced || !(await waitForSize(this.#partsFor(job.data), component, wanted))) job.wait = undefined;
    }
  }

  async #lastChange(component: ServerComponent): Promise<DegreeChange | null> {
    const job = this.#last.get(component);
    if (job) return changeOf(job.stored);
    const plans = await this.#parts.database.answering((store) => store.degrees.plansOf(component, 10));
    const last = plans.find(({ startedAt }) => startedAt !== null);
    return last ? changeOf(jobOf(last)) : null;
  }

  #fixedBecause(component: FeedComponent): string | null {
    return component === "acceptance-test-server" && this.#isCollocated
      ? "In the optimized profile, acceptance tests run in the state replicas and share their degree."
      : null;
  }

  #refuseFixed(component: FeedComponent): void {
    const because = this.#fixedBecause(component);
    if (because !== null) throw new AdministrationError("refused", because, "component");
  }
}
