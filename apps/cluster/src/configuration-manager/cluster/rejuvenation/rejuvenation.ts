/**
 * Rejuvenation: a rolling replacement of all server and node agent processes with clean ones, by age or on request.
 * `nextRenewal` chooses the next step. This file releases a server, replaces it, and waits until it is running and
 * counts towards the degree again. An agent exits on request, and another node's agent restarts it.
 */
import { type Leeway, nextRenewal, type RenewableServer, type ServerComponent } from "@redoubt/protocol";
import { SERVER_COMPONENTS, type ServerName, SETTING_DEFAULTS } from "@redoubt/shared";
import { z } from "zod";
import { startedAtOf } from "../../../runtime/incarnation.ts";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import type { DisruptionGate } from "../../membership/disruption-gate.ts";
import type { NodeView } from "../../membership/views.ts";
import { blockedBy, queued, type Wait, working } from "../../membership/waits.ts";
import type { Degrees } from "../../replication/degrees/degrees.ts";
import type { MemberAdmission } from "../../replication/degrees/member-admission.ts";
import { cancelled, done, failed, type Job, type Status } from "../jobs/job.ts";
import type { JobRunner, Jobs } from "../jobs/runner.ts";
import { BackupWait } from "./backup-wait.ts";
import type { RestartCheck, RestartTarget } from "./restart-check.ts";
import { RestartGuard } from "./restart-guard.ts";
import { ToleranceTimeline } from "./tolerance-timeline.ts";
import type { RenewalRound } from "./types.ts";
import type { MemoryPart } from "../../storage/memory.ts";

/** The polling interval while a process is being replaced, because the next ones wait for it. */
const FOLLOW_MS = 200;
const DRAIN_MS = 300;
/** The delay before retrying to add or remove surge servers. */
const REFUSED_MS = 5 * 60_000;
/** After this timeout the next agent is restarted. An agent that stays down raises the usual alert. */
const AGENT_LIMIT_MS = 60_000;
const NEXT = queued("waiting for the next process that can be restarted safely");

export interface RejuvenationParts extends BaseParts<"server" | "cluster" | "membership" | "registry"> {
  readonly memory: MemoryPart<"rejuvenation">;
  readonly jobs: JobRunner;
  readonly degrees: Pick<Degrees, "statusOf" | "surge">;
  readonly admission: Pick<MemberAdmission, "release" | "endRelease">;
  readonly gate: Pick<DisruptionGate, "obstacleTo" | "causeOf">;
  readonly restartProblem: RestartCheck;
}

const roundSchema = z.object({
  /** The servers and agents that are requested and not yet stopped, each with whether it may get surge servers. */
  asked: z.record(z.string(), z.boolean()),
  /** The process that is being replaced. */
  current: z.object({ name: z.string(), process: z.string(), orderedAt: z.number().optional() }).optional(),
  replaced: z.int(),
  /** Agents that did not come back in time. */
  missing: z.array(z.string()),
});
type Round = z.infer<typeof roundSchema>;
type Renewal = NonNullable<Round["current"]>;

/** In a container, a new agent often has the PID of the previous one. */
const processOf = ({ pid, startedAt }: NodeView): string => `${pid} ${startedAt}`;
const isReporting = ({ state, pid }: NodeView): boolean => state === "up" && pid !== null;

/** The rejuvenation schedule of one server. */
export interface RenewalOutlook {
  /** When its process is due, in epoch milliseconds; undefined if it is not rejuvenated by age. */
  readonly dueAt: number | undefined;
  /** Its current step, or what it is waiting for; undefined if nothing is due. */
  readonly now: string | undefined;
}

export class Rejuvenation {
  readonly #parts: RejuvenationParts;
  readonly jobs: Jobs<Round>;
  /** Components whose surge servers could not be added or removed, and why. */
  readonly #refused = new Map<ServerComponent, { readonly because: string; readonly until: number }>();
  readonly #timeline: ToleranceTimeline;
  readonly #guard: RestartGuard;
  readonly #backup: BackupWait;
  /** Why a process that is due by age has no job yet. */
  #postponed: Wait | undefined;

  constructor(parts: RejuvenationParts) {
    this.#parts = parts;
    this.#guard = new RestartGuard(parts.restartProblem, parts.jobs.clock);
    this.#backup = new BackupWait(parts.jobs);
    this.#timeline = new ToleranceTimeline({
      memory: parts.memory,
      toleratedBy: (component) => this.#toleratedBy(component),
    });
    this.jobs = parts.jobs.define("rejuvenation", {
      schema: roundSchema,
      stepMs: FOLLOW_MS,
      step: (job) => this.#step(job).finally(() => this.noteTolerance()),
      poll: () => this.#poll(),
      isActive: ({ data }) => data.current !== undefined && !parts.registry.node(data.current.name),
      cancel: {
        needs: "server.renew",
        run: ({ data, wait }) =>
          Object.assign(data, { asked: {} }, wait?.state === "blocked" && { current: undefined }),
      },
    });
  }

  get #round(): Round {
    return this.jobs.running[0]?.data ?? { asked: {}, replaced: 0, missing: [] };
  }

  /** A later request joins the job that runs. */
  #job(startedBy = "rejuvenation schedule"): Job<Round> {
    return this.jobs.start({ title: "Rejuvenation", startedBy, data: this.#round });
  }

  get #periodMs(): number {
    return Number(this.#parts.cluster.settings.rejuvenationMs ?? SETTING_DEFAULTS.rejuvenationMs);
  }

  #isDue(name: string, startedAt: number | null | undefined): boolean {
    const now = this.#parts.jobs.clock.now();
    return Object.hasOwn(this.#round.asked, name) || (this.#periodMs > 0 && now - (startedAt ?? now) >= this.#periodMs);
  }

  /**
   * Requests new processes for these servers as soon as each can be spared. An empty list means all servers and agents.
   * @param options.standIns false: add no surge servers
   */
  async ask(servers: readonly ServerName[], actor: Actor, { standIns = true } = {}): Promise<ServerName[]> {
    const { registry, membership } = this.#parts;
    const agents = registry.nodes.map(({ name }) => name);
    const ofAgents = servers.length === 0 ? agents : servers.filter((name) => agents.includes(name));
    const ofServers = servers.filter((name) => !ofAgents.includes(name));
    for (const server of ofServers)
      if (!membership.find(server))
        throw new AdministrationError("not-found", `There is no server named ${server}.`, "servers");
    const isEnded = (server: ServerName): boolean => membership.find(server)?.ended !== undefined;
    const ended = ofServers.find(isEnded);
    if (ended !== undefined)
      throw new AdministrationError("conflict", `${ended} is stopped; starting it gives it a new process.`, "servers");
    const all = registry.servers.map(({ server }) => server).filter((server) => !isEnded(server));
    const asked = [...(servers.length > 0 ? ofServers : all), ...ofAgents];
    for (const target of this.#targets(asked)) {
      const problem = await this.#parts.restartProblem(target);
      if (problem !== undefined)
        throw new AdministrationError(
          "refused",
          `Nothing was restarted: ${target.name} might not start again: ${problem}`,
        );
    }
    const job = this.#job(actor.name);
    for (const name of asked) job.data.asked[name] = standIns;
    this.noteTolerance();
    await job.save({ cancelledBy: undefined });
    return asked;
  }

  /** Processes that are due, but are left running because a new one might not start. */
  get blocked(): readonly { readonly name: string; readonly problem: string }[] {
    return this.#guard.blocked;
  }

  /** Whether this node's agent is being replaced deliberately. */
  isRenewing(node: string): boolean {
    return this.#round.current?.name === node;
  }

  outlookOf({ server, startedAt }: Pick<RenewableServer, "server" | "startedAt">): RenewalOutlook {
    const dueAt = this.#periodMs > 0 && startedAt !== undefined ? startedAt + this.#periodMs : undefined;
    const wait = this.jobs.running[0]?.wait ?? this.#postponed ?? NEXT;
    if (this.isRenewing(server))
      return { dueAt, now: wait.state === "blocked" ? wait.detail : "its process is being replaced" };
    const problem = this.#guard.problemOf(server);
    if (problem !== undefined) return { dueAt, now: `a new process might not start: ${problem}` };
    return { dueAt, now: this.#isDue(server, startedAt) ? wait.detail : undefined };
  }

  /** To be called whenever a server goes up or down. */
  noteTolerance(): void {
    this.#timeline.note(this.#isInProgress);
  }

  /** The fault tolerance during the current or last round. */
  async round(): Promise<RenewalRound | null> {
    return this.#timeline.show();
  }

  get #isInProgress(): boolean {
    const hasSurgeServers = SERVER_COMPONENTS.some((component) => this.#parts.degrees.surge.has(component));
    return this.#round.current !== undefined || Object.keys(this.#round.asked).length > 0 || hasSurgeServers;
  }

  /** A suspect server counts as present, because many report late on a busy machine. */
  #toleratedBy(component: ServerComponent) {
    const { degrees, registry } = this.#parts;
    const servers = registry.servers.filter((each) => each.component === component);
    if (servers.length === 0) return { now: 0, byDesign: 0 };
    const { faultsToleratedNow, faultsToleratedByDesign: byDesign } = degrees.statusOf(component);
    const late = servers.filter(({ state }) => state === "suspect").length;
    return { now: Math.min(byDesign, faultsToleratedNow + late), byDesign };
  }

  async #poll(): Promise<void> {
    this.#backup.note();
    if (this.jobs.running.length > 0) return;
    this.#postponed = await this.#startNext();
    if (this.#isInProgress || this.#postponed?.state === "blocked") this.#job();
    this.noteTolerance();
  }

  async #step(job: Job<Round>): Promise<Status> {
    const { data } = job;
    const present = [...this.#servers().map(({ server }) => server), ...this.#parts.registry.nodes.map((n) => n.name)];
    for (const name of Object.keys(data.asked)) if (!present.includes(name)) delete data.asked[name];
    const left = new Set([...Object.keys(data.asked), ...(data.current ? [data.current.name] : [])]).size;
    job.progress = { done: data.replaced, total: data.replaced + left };
    const following = data.current && (await this.#follow(job, data.current));
    if (following) return following;
    if (data.current)
      await job.save({ data: Object.assign(data, { current: undefined, replaced: data.replaced + 1 }) });
    const wait = await this.#startNext();
    if (this.#isInProgress) return wait ?? NEXT;
    if (job.stored.cancelledBy !== undefined) return cancelled(`cancelled by ${job.stored.cancelledBy}`);
    // Nobody is waiting for a scheduled round that has not begun, so a short outage of a server needs no second alert.
    if (wait?.state === "blocked" && data.replaced === 0) return { ...wait, state: "working" };
    if (data.missing.length > 0) return failed(`no new agent has reported from ${data.missing.join(", ")}`);
    return done(`${data.replaced} ${data.replaced === 1 ? "process was" : "processes were"} replaced`);
  }

  /** Resolves with what a due process waits for. */
  async #startNext(): Promise<Wait | undefined> {
    const { nodes } = this.#parts.registry;
    const agents = nodes.filter(({ name, startedAt }) => this.#isDue(name, startedAt));
    const due = this.#servers().filter(({ server, startedAt }) => this.#isDue(server, startedAt));
    await this.#guard.review(this.#targets([...agents.map(({ name }) => name), ...due.map(({ server }) => server)]));
    // Only when all agents are up: two down at once would weaken the ring that restarts them.
    const agent = nodes.every(isReporting) && agents.find(({ name }) => this.#guard.problemOf(name) === undefined);
    const backup = agent ? this.#backup.of(undefined) : undefined;
    if (agent && !backup) return this.#choose(agent.name, processOf(agent));
    const wait = this.jobs.obstacle() ?? (await this.#nextServer()) ?? backup;
    const down = nodes.filter(({ state }) => state === "down").map(({ name }) => name);
    if (wait || down.length === 0 || agents.length === 0) return wait;
    const detail = `waiting for ${down.join(", ")}: agents are restarted only while all nodes are up`;
    return { state: "blocked", detail, subject: down[0] };
  }

  #targets(names: readonly string[]): RestartTarget[] {
    return names.map((name) => {
      const { component = "node-agent", node = name } = this.#parts.registry.server(name) ?? {};
      return { name, component, node };
    });
  }

  #servers(): RenewableServer[] {
    const { registry, membership } = this.#parts;
    return registry.servers
      .filter(({ server }) => membership.find(server)?.ended === undefined)
      .map(({ server, component, report }) => ({
        server,
        component,
        startedAt: report?.state === "running" ? startedAtOf(report.incarnation) : undefined,
      }));
  }

  async #nextServer(): Promise<Wait | undefined> {
    const { server: own, jobs } = this.#parts;
    // A blocked server keeps its process, and does not hold up the others.
    const servers = this.#servers().filter(({ server }) => this.#guard.problemOf(server) === undefined);
    const leewayOf = (component: ServerComponent): Leeway => this.#leewayOf(component);
    const [self, asked] = [own.environment.server, new Set(Object.keys(this.#round.asked))];
    const isSpare = (server: ServerName): boolean => this.#obstacleTo(server) === undefined;
    const wall = jobs.clock.now();
    const step = nextRenewal({ self, servers, asked, periodMs: this.#periodMs, wall, leewayOf, isSpare });
    if (step.kind === "nothing") return undefined;
    if (step.kind === "renew") return this.#begin(step.server);
    if (step.kind !== "postpone") return this.#change(step.kind, step.component);
    return this.#obstacleTo(step.server) ?? working(`${step.server}: ${step.because}`);
  }

  #obstacleTo(server: ServerName): Wait | undefined {
    const { gate, registry } = this.#parts;
    const wait = gate.obstacleTo([server], "restart") ?? this.#backup.of(registry.server(server)?.component);
    return wait && { ...wait, detail: `${server}: ${wait.detail}` };
  }

  #leewayOf(component: ServerComponent): Leeway {
    const { degrees, registry } = this.#parts;
    const { now, byDesign } = this.#toleratedBy(component);
    const isAlone = registry.of(component).some(({ server }) => this.#round.asked[server] === false);
    const refused = this.#refused.get(component);
    const because = isAlone
      ? "temporary servers were turned off for this run"
      : refused && refused.until > this.#parts.jobs.clock.now() && refused.because;
    const standIns = degrees.surge.has(component) ? "there" : because ? { because } : "possible";
    return { now, byDesign, standIns };
  }

  async #change(kind: "standIn" | "standDown", component: ServerComponent): Promise<Wait | undefined> {
    const { degrees, server } = this.#parts;
    const refused = this.#refused.get(component);
    if (refused && refused.until > this.#parts.jobs.clock.now()) return working(refused.because);
    this.#refused.delete(component);
    try {
      await (kind === "standIn" ? degrees.surge.begin(component) : degrees.surge.end(component));
    } catch (error) {
      if (!(error instanceof AdministrationError)) throw error;
      this.#refused.set(component, { because: error.message, until: this.#parts.jobs.clock.now() + REFUSED_MS });
      server.log.info({ kind, component, because: error.message }, "temporary servers could not be added or removed");
    }
    return this.jobs.obstacle();
  }

  async #begin(name: ServerName): Promise<Wait | undefined> {
    const view = this.#parts.registry.server(name);
    if (!view?.report) return working(`the agent of ${view?.node} has not reported yet`);
    const { component, node, report } = view;
    if ((await this.#guard.check({ name, component, node }, 0)) !== undefined) return undefined;
    return this.jobs.obstacle() ?? this.#choose(name, report.incarnation);
  }

  /** The choice is stored before the next step stops the process. */
  async #choose(name: string, process: string): Promise<Wait> {
    const job = this.#job();
    job.data.current ??= { name, process };
    await job.save();
    return working(`waiting for the new process of ${name}`);
  }

  /** Undefined once the new process counts. */
  async #follow(job: Job<Round>, renewal: Renewal): Promise<Wait | undefined> {
    const { registry, gate } = this.#parts;
    const { name, process, orderedAt } = renewal;
    const restarting = working(`waiting for the new process of ${name}`);
    if (orderedAt === undefined) return (await this.#order(job, renewal)) ?? restarting;
    const [agent, view] = [registry.node(name), registry.server(name)];
    if (agent && !(isReporting(agent) && processOf(agent) !== process)) {
      if (Math.abs(this.#parts.jobs.clock.now() - orderedAt) < AGENT_LIMIT_MS)
        return working(`waiting for the new agent of ${name}`);
      if (!job.data.missing.includes(name)) job.data.missing.push(name);
    }
    if (!view) return undefined;
    const cause = (view.report?.incarnation ?? process) === process ? "is starting" : gate.causeOf(name);
    if (cause === undefined) return undefined;
    return blockedBy(this.#parts, [name]) ?? working(`${restarting.detail}, which ${cause}`);
  }

  /** Resolves with the obstacle if another server has failed since the choice, which is then taken back. */
  async #order(job: Job<Round>, renewal: Renewal): Promise<Wait | undefined> {
    const { registry, membership, admission, server } = this.#parts;
    const { name } = renewal;
    const isDrained = registry.server(name)?.component === "execution-server";
    if (isDrained) {
      admission.release([name]);
      await job.sleep(DRAIN_MS);
    }
    const obstacle = this.#obstacleTo(name);
    if (obstacle) job.data.current = undefined;
    else {
      server.log.info({ server: name }, "replacing the server's process");
      // It is written together with a server's order, so a manager that replaces itself does so once.
      renewal.orderedAt = this.#parts.jobs.clock.now();
      delete job.data.asked[name];
      if (!registry.node(name)) membership.replace(name);
      else server.send(name, { kind: "processOrder", server: name, incarnation: "", action: "shutDown" });
    }
    if (isDrained) admission.endRelease([name]);
    await job.save();
    return obstacle;
  }
}
