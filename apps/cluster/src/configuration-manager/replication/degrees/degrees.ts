/**
 * Replication degrees as administrators manage them: dry-run plans, monitored changes and rollbacks. Desired counts and
 * plans are in the database; the registry tracks which servers are placed and alive.
 *
 * Execution servers and, in the basic profile, acceptance test servers are added and removed immediately. State
 * replicas and state masters count only once they are in sync, and leave their group before they stop
 * (member-admission.ts); only one such change runs at a time. An additional traffic regulator or configuration manager
 * is a standby.
 */
import type { ManagerOpening, DegreePlan as PlanRow } from "@redoubt/database";
import {
  countForFaults,
  type DegreePlanning,
  degreeStatus,
  keepsState,
  planDegreeChange,
  type ServerComponent,
  serverNumber,
  surplusOf,
  type Testers,
} from "@redoubt/protocol";
import { type FeedComponent, SERVER_COMPONENTS, type ServerName } from "@redoubt/shared";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import { cancelled, failed, type Job } from "../../cluster/jobs/job.ts";
import type { JobRunner, Jobs } from "../../cluster/jobs/runner.ts";
import { testersOf } from "../../membership/testers.ts";
import type { ServerView } from "../../membership/views.ts";
import { type CopyEstimate, withCopyEstimate } from "./copy-estimate.ts";
import {
  checkTarget,
  fixedBecause,
  planSummary,
  refuseBlocked,
  refuseFixed,
  refuseOutdated,
  toPlan,
  toPreview,
  toSetting,
} from "./degree-answers.ts";
import { DegreePlacement, type DegreePlacementParts } from "./degree-placement.ts";
import { type Change, changeDegree, changeOf, changeSchema, jobOf, serversOf, waitForSize } from "./degree-run.ts";
import type { MemberAdmission } from "./member-admission.ts";
import { decisionOf } from "./policies.ts";
import { type GatedParts, withRemovalWait } from "./removal.ts";
import { StoredPlans } from "./stored-plans.ts";
import { SurgeServers } from "./surge-servers.ts";
import type { DegreeChange, DegreeDetail, DegreePlan, DegreePreview, DegreeStatus, PlanRequest } from "./types.ts";

export interface DegreesParts extends DegreePlacementParts, GatedParts {
  readonly admission: MemberAdmission;
  readonly jobs: JobRunner;
}

const byNumber = <Server extends { readonly server: string }>(servers: readonly Server[]): Server[] =>
  [...servers].sort((left, right) => serverNumber(left.server) - serverNumber(right.server));

export class Degrees {
  readonly #parts: DegreesParts;
  readonly #testers: Testers;
  readonly #jobs: Jobs<Change>;
  /** The last change of each component under this manager. */
  readonly #last = new Map<FeedComponent, Job<Change>>();
  /** The servers that each component's last change adds. */
  readonly #added = new Map<FeedComponent, readonly ServerName[]>();
  readonly #placement: DegreePlacement;
  readonly plans: StoredPlans;
  readonly surge = new SurgeServers(this);

  constructor(parts: DegreesParts) {
    this.#parts = parts;
    this.#testers = testersOf(parts.cluster);
    this.plans = new StoredPlans(parts.database);
    this.#placement = new DegreePlacement(parts, (rows) => this.surge.take(rows));
    this.#jobs = parts.jobs.define("degree-change", {
      schema: changeSchema,
      step: (job) => changeDegree(this.#partsFor(job.data), job),
      onChange: (job) => this.#announce(job),
      poll: () => {
        const leaving = parts.registry.servers.filter((view) => this.changeTo(view) === "leaving");
        parts.membership.markTemporary([...this.surge.withoutHistory, ...leaving.map(({ server }) => server)]);
        return this.#noteLateSuccesses();
      },
      cancel: { needs: "degree.apply", run: ({ data }, actor) => this.stop(data.changeId, actor) },
    });
  }

  /** Loads the desired degrees, seeding them from the cluster file at the first start, and resumes running changes. */
  async open({ degrees, plansRunning }: Pick<ManagerOpening, "degrees" | "plansRunning">): Promise<void> {
    const { database, cluster, membership } = this.#parts;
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
      const plan = running.find(({ id }) => id === job.data.changeId);
      if (wanted === job.data.wanted) this.#track(job, plan);
      else job.report(failed("the database has another degree now, for example after a restore"));
    }
    // A change that failed before its servers were out is completed here, and must remove the same ones.
    for (const component of SERVER_COMPONENTS.filter((each) => !this.#last.has(each))) {
      const { wanted = Number.POSITIVE_INFINITY } = degrees.find((row) => row.component === component) ?? {};
      if (membership.of(component).length <= wanted) continue;
      this.#placement.leaving.set(
        component,
        serversOf(await this.plans.lastApplied(component, "persistently"), "stop"),
      );
    }
    await this.surge.open(degrees);
    if (missing.length > 0) await this.place();
    else this.#placement.wantRows(degrees);
    this.#jobs.open();
  }

  /** Places servers according to the desired degrees in the database. */
  place(): Promise<void> {
    return this.#placement.place();
  }

  #track(job: Job<Change>, plan: PlanRow | undefined): DegreeChange {
    const { component, size, previous, wanted } = job.data;
    const isShrunk = wanted < previous && this.wantedOf(component) === wanted;
    this.#placement.held.set(component, isShrunk ? wanted : size);
    this.#placement.leaving.set(component, serversOf(plan, "stop"));
    this.#added.set(component, serversOf(plan, "start"));
    this.#last.set(component, job);
    job.data.live = this.liveOf(component);
    return changeOf(job.stored);
  }

  /** A new cluster starts with the cluster file's degrees until the database is available. */
  placeFromFile(): void {
    this.#placement.want(this.#parts.cluster.degrees);
  }

  /** To be called when a node is up again. */
  retryPlacement(): void {
    const { counts } = this.#placement.shortage;
    if (counts) this.#placement.want(counts);
  }

  wantedOf(component: ServerComponent): number {
    // With collocation, each replica hosts an acceptance test server.
    return this.#parts.membership.wanted[this.#countedAs(component)] ?? 0;
  }

  liveOf(component: ServerComponent): number {
    return this.#parts.registry.live(this.#countedAs(component));
  }

  #countedAs(component: ServerComponent): ServerComponent {
    return this.#testers.collocated && component === "acceptance-test-server" ? "state-replica" : component;
  }

  statusOf(component: ServerComponent): DegreeStatus {
    const counted = this.#countedAs(component);
    const { registry } = this.#parts;
    const servers = byNumber(registry.of(counted));
    const ofGroup = (size: number, members: readonly ServerView[]) =>
      degreeStatus(component, size, members.filter((view) => registry.isSound(view)).length, this.#testers);
    const status = { ...ofGroup(this.wantedOf(component), servers), live: this.liveOf(component) };
    const { isRunning = false, data: change } = this.#last.get(counted) ?? {};
    if (!isRunning || !change || !keepsState(counted)) return status;
    // Until the joining servers are in sync, and once the leaving ones are out, the group consists of the others.
    const changing = [...(this.#added.get(counted) ?? []), ...(this.#placement.leaving.get(counted) ?? [])];
    const core = servers
      .filter(({ server }) => !changing.includes(server))
      .slice(0, Math.min(change.previous, change.wanted));
    const { quorum, faultsToleratedNow } = ofGroup(core.length, core);
    const isStillWhole = change.wanted < change.previous && status.faultsToleratedNow >= faultsToleratedNow;
    return isStillWhole ? status : { ...status, quorum, faultsToleratedNow };
  }

  /** While a change makes progress, a group need only tolerate as many faults as the smaller of its two sizes. */
  faultsToleratedMeanwhile(component: ServerComponent): number {
    const job = this.#last.get(this.#countedAs(component));
    const isAdvancing = job?.isRunning && job.wait?.state !== "blocked";
    const size = isAdvancing ? Math.min(job.data.previous, job.data.wanted) : this.wantedOf(component);
    return degreeStatus(component, size, size, this.#testers).faultsToleratedByDesign;
  }

  /** What the running change does with this server. */
  changeTo({ component, server }: Pick<ServerView, "component" | "server">): "joining" | "leaving" | undefined {
    if (!this.#last.get(component)?.isRunning) return undefined;
    if (this.#placement.leaving.get(component)?.includes(server)) return "leaving";
    return this.#added.get(component)?.includes(server) ? "joining" : undefined;
  }

  all(): Record<ServerComponent, DegreeStatus> {
    return Object.fromEntries(SERVER_COMPONENTS.map((component) => [component, this.statusOf(component)])) as never;
  }

  async details(): Promise<DegreeDetail[]> {
    const { database, registry } = this.#parts;
    const rows = await database.answering((store) => store.degrees.list());
    const asOf = new Date().toISOString();
    const details = SERVER_COMPONENTS.map(async (component) => {
      const row = rows.find((candidate) => candidate.component === component);
      const down = byNumber(registry.of(component)).flatMap(({ server, state }) => (state === "down" ? server : []));
      const setting = toSetting(component, row, fixedBecause(component, this.#testers.collocated));
      return {
        ...this.statusOf(component),
        component,
        asOf,
        ...setting,
        down,
        change: await this.#lastChange(component),
      };
    });
    return Promise.all(details);
  }

  /** Saves the plan, and changes nothing else. */
  async plan(request: PlanRequest, actor: Actor, preferred?: readonly ServerName[]): Promise<DegreePlan> {
    const planning = this.#planningOf(request, preferred);
    const faults = request.unit === "faults" ? request.target : null;
    return toPlan(await this.plans.add(request.component, planning, faults, actor), planning);
  }

  async preview(request: PlanRequest): Promise<DegreePreview> {
    const degree = await this.#parts.database.answering((store) => store.degrees.get(request.component));
    return toPreview(request.component, degree?.version ?? 0, this.#planningOf(request));
  }

  #planningOf({ component, unit, target }: PlanRequest, preferred?: readonly ServerName[]) {
    refuseFixed(component, this.#testers.collocated);
    const count = unit === "count" ? target : countForFaults(component, target, this.#testers);
    checkTarget(component, count, this.#testers);
    return this.planningFor(component, count, preferred);
  }

  /**
   * Refuses a plan that is expired, was made on another version, or no longer removes the right servers. Resolves once the
   * change is recorded.
   */
  apply(request: { planId: string; version: string }, actor: Actor): Promise<DegreeChange> {
    return this.#placement.inTurn(async () => {
      const row = await this.#parts.database.answering((store) => store.degrees.plan(request.planId));
      if (!row) throw new AdministrationError("not-found", "There is no such plan.", "planId");
      const component = row.component as ServerComponent;
      refuseFixed(component, this.#testers.collocated);
      refuseOutdated(row, request.version);
      this.#jobs.admit(component);
      refuseBlocked(this.planningFor(component, row.toCount, serversOf(row, "stop")), row);
      return this.#begin(await this.plans.start(row, actor), actor);
    });
  }

  #begin(row: PlanRow, actor: Actor): DegreeChange {
    void this.#parts.feed.record({
      kind: "degree.changed",
      severity: "notice",
      component: row.component as ServerComponent,
      wanted: row.toCount,
      previous: row.fromCount,
      decidedBy: actor.name,
      version: String(row.degreeVersion + 1),
    });
    return this.#track(this.#jobs.start(jobOf(row)), row);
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
   * their previous size, because an intermediate size tolerates no more faults. If that is refused, the change goes on.
   */
  async stop(changeId: string, actor: Actor): Promise<DegreeChange> {
    const job = await this.#placement.inTurn(async () => {
      const running = this.#jobs.running.find(({ data }) => data.changeId === changeId);
      if (!running) throw new AdministrationError("conflict", "This change is not in progress.", "changeId");
      const { component, previous, wanted } = running.data;
      if (keepsState(component) && previous !== wanted) await this.#turnBack(running, actor);
      else await this.#halt(running, actor);
      return running;
    });
    if (!keepsState(job.data.component)) await this.place();
    return changeOf(job.stored);
  }

  async #turnBack(job: Job<Change>, actor: Actor): Promise<void> {
    const { component, previous } = job.data;
    const placed = this.wantedOf(component);
    if (previous === 1 && placed > 1)
      throw new AdministrationError("refused", "The change goes on: a group cannot return to a single server.");
    const planning = this.planningFor(component, previous, this.#added.get(component));
    const [blocker] = planning.blockers;
    if (blocker) throw new AdministrationError("refused", `The change goes on. ${blocker.sentence} ${blocker.remedy}`);
    const started = await this.plans.start(await this.plans.add(component, planning, null, actor), actor);
    job.report(cancelled(`${actor.name} stopped it; returning to ${previous} servers`));
    this.#begin(started, actor);
  }

  /** Of servers that were added, those that are not up are removed again. */
  async #halt(job: Job<Change>, actor: Actor): Promise<void> {
    const { component, wanted } = job.data;
    const reached = keepsState(component) ? wanted : Math.max(1, this.liveOf(component));
    const planning = this.planningFor(component, reached, this.#added.get(component));
    await this.#parts.database.answering(async ({ degrees }) => {
      const degree = await degrees.get(component);
      if (degree) await degrees.change(component, degree.version, decisionOf(actor, reached, null, new Date()));
    });
    job.report(cancelled(`${actor.name} stopped it with ${reached} servers`));
    this.#placement.held.delete(component);
    this.#placement.leaving.set(component, serversOf(planning, "stop"));
  }

  /** Plans the rollback. Applying it is a separate step. */
  async rollback(changeId: string, actor: Actor): Promise<DegreePlan> {
    const row = await this.#parts.database.answering((store) => store.degrees.plan(changeId));
    if (!row || row.state === "planned")
      throw new AdministrationError("not-found", "There is no such change.", "changeId");
    const request = { component: row.component as FeedComponent, unit: "count", target: row.fromCount } as const;
    return this.plan(request, actor, serversOf(row, "start"));
  }

  /** Plans a change without recording it. */
  planningFor(
    component: ServerComponent,
    target: number,
    preferred?: readonly ServerName[],
  ): DegreePlanning & CopyEstimate {
    const { membership, registry, pods } = this.#parts;
    const namesOf = (isMeant: (view: ServerView) => boolean): ServerName[] =>
      registry.of(component).flatMap((view) => (isMeant(view) ? view.server : []));
    const question = {
      component,
      target,
      nodes: membership.nodes,
      wanted: membership.wanted,
      placement: membership.placement,
      live: this.liveOf(component),
      down: namesOf(({ state }) => state !== "up"),
      unsound: namesOf((view) => !registry.isSound(view)),
      preferred,
      ...this.#testers,
    };
    const planning = withRemovalWait(this.#parts, pods?.plan(question) ?? planDegreeChange(question));
    return withCopyEstimate(this.#parts, component, planning);
  }

  #partsFor({ component, wanted }: Change) {
    const { held, leaving, shortage } = this.#placement;
    const { membership } = this.#parts;
    return {
      ...this.#parts,
      shortage: () => shortage.sentence,
      live: () => this.liveOf(component),
      leaving: surplusOf(membership.of(component), wanted, leaving.get(component)).map(({ server }) => server),
      place: (size: number) => {
        if (size === wanted) held.delete(component);
        else held.set(component, size);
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
    const last = await this.plans.lastApplied(component);
    return last ? changeOf(jobOf(last)) : null;
  }
}
