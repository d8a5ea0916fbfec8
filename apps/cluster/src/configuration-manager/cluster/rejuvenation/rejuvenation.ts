/**
 * Rejuvenation: a rolling replacement of all server and node agent processes with clean ones, by age or on request.
 * `nextRenewal` chooses the next step. This file releases a server, replaces it, and waits until it is running and
 * counts towards the degree again.
 */
import { setTimeout as pause } from "node:timers/promises";
import {
  type Leeway,
  nextRenewal,
  type RenewableServer,
  type RenewalStep,
  type ServerComponent,
} from "@redoubt/protocol";
import { SERVER_COMPONENTS, type ServerName } from "@redoubt/shared";
import type { Logger } from "pino";
import { inStep } from "../../../runtime/in-step.ts";
import { startedAtOf } from "../../../runtime/incarnation.ts";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import type { Degrees } from "../../replication/degrees/degrees.ts";
import type { MemberAdmission } from "../../replication/degrees/member-admission.ts";
import type { SurgeServers } from "../../replication/degrees/surge-servers.ts";
import type { RunningAction } from "../long-actions/long-actions.ts";
import type { Membership } from "../../membership/membership.ts";
import type { Registry } from "../../membership/registry.ts";
import { blockedBy, groupWait, queued, type Wait, working } from "../../membership/waits.ts";
import type { AgentRenewal } from "./agent-renewal.ts";
import type { RestartTarget } from "./restart-check.ts";
import { RestartGuard } from "./restart-guard.ts";
import { type TimelineParts, ToleranceTimeline } from "./tolerance-timeline.ts";
import type { RenewalRound } from "./types.ts";

const POLL_MS = 1_000;
/** The polling interval while a process is being replaced, because the next ones wait for it. */
const FOLLOW_MS = 200;
const DRAIN_MS = 300;
/** The delay before retrying to add or remove surge servers. */
const REFUSED_MS = 5 * 60_000;
export const REJUVENATION_PERIOD_MS = 24 * 60 * 60_000;
const NEXT = queued("waiting for the next process that can be restarted safely");

export interface RejuvenationParts {
  /** This manager. */
  readonly self: ServerName;
  readonly membership: Pick<Membership, "replace" | "find">;
  readonly registry: Pick<Registry, "server" | "servers" | "of" | "node">;
  readonly degrees: Pick<Degrees, "statusOf" | "isChanging"> & {
    readonly surge: Pick<SurgeServers, "has" | "begin" | "end">;
  };
  readonly admission: Pick<MemberAdmission, "release" | "endRelease" | "waitsFor">;
  readonly agents: Pick<AgentRenewal, "ask" | "step" | "names" | "due" | "isAsked" | "isInProgress" | "wait">;
  /** Stores the fault tolerance timeline. */
  readonly memory: TimelineParts["memory"];
  readonly log: Logger;
  readonly periodMs: () => number;
  /** A server is restarting for another reason. */
  readonly isPaused?: () => boolean;
  /** Why a new process might not start. */
  readonly restartProblem: (target: RestartTarget) => Promise<string | undefined>;
}

interface Renewal {
  readonly server: ServerName;
  readonly component: ServerComponent;
  /** The process to replace. */
  readonly incarnation: string;
  wait: Wait;
}

const restarting = (server: ServerName): Wait => working(`waiting for the new process of ${server}`);

/** The rejuvenation schedule of one server. */
export interface RenewalOutlook {
  /** When its process is due, in epoch milliseconds; undefined if it is not rejuvenated by age. */
  readonly dueAt: number | undefined;
  /** Its current step, or what it is waiting for; undefined if nothing is due. */
  readonly now: string | undefined;
}

export class Rejuvenation {
  readonly #parts: RejuvenationParts;
  readonly #asked = new Set<ServerName>();
  /** The requested servers that get no surge servers. */
  readonly #alone = new Set<ServerName>();
  /** Components whose surge servers could not be added or removed, and why. */
  readonly #refused = new Map<ServerComponent, { readonly because: string; readonly until: number }>();
  readonly #rest: () => void;
  readonly #timeline: ToleranceTimeline;
  readonly #guard: RestartGuard;
  #renewal: Renewal | undefined;
  /** Why a due replacement is postponed. */
  #postponed: Wait | undefined;
  #isPolling = false;

  constructor(parts: RejuvenationParts) {
    this.#parts = parts;
    this.#guard = new RestartGuard(parts.restartProblem);
    this.#timeline = new ToleranceTimeline({
      memory: parts.memory,
      toleratedBy: (component) => this.#toleratedBy(component),
    });
    this.#rest = inStep(
      () => void this.#poll(),
      () => (this.#renewal ? FOLLOW_MS : POLL_MS),
    );
  }

  close(): void {
    this.#rest();
  }

  /**
   * Requests new processes for these servers as soon as each can be spared. An empty list means all servers and agents.
   * @param options.standIns false: add no surge servers
   */
  async ask(servers: readonly ServerName[], actor: Actor, { standIns = true } = {}): Promise<ServerName[]> {
    const { registry, membership, agents, log } = this.#parts;
    const ofAgents = servers.length === 0 ? agents.names : servers.filter((name) => agents.names.includes(name));
    const ofServers = servers.filter((name) => !ofAgents.includes(name));
    for (const server of ofServers)
      if (!membership.find(server))
        throw new AdministrationError("not-found", `There is no server named ${server}.`, "servers");
    const isEnded = (server: ServerName): boolean => membership.find(server)?.ended !== undefined;
    const ended = ofServers.find(isEnded);
    if (ended !== undefined)
      throw new AdministrationError("conflict", `${ended} is stopped; starting it gives it a new process.`, "servers");
    const all = registry.servers.map(({ server }) => server).filter((server) => !isEnded(server));
    const asked = servers.length > 0 ? ofServers : all;
    for (const target of this.#targets([...asked, ...ofAgents])) {
      const problem = await this.#parts.restartProblem(target);
      if (problem !== undefined)
        throw new AdministrationError(
          "refused",
          `Nothing was restarted: ${target.name} might not start again: ${problem}`,
        );
    }
    for (const server of asked) {
      this.#asked.add(server);
      if (!standIns) this.#alone.add(server);
    }
    agents.ask(ofAgents);
    this.noteTolerance();
    log.info({ servers: [...asked, ...ofAgents], by: actor.name }, "rejuvenation requested");
    return [...asked, ...ofAgents];
  }

  /** Processes that are due, but are left running because a new one might not start. */
  get blocked(): readonly { readonly name: string; readonly problem: string }[] {
    return this.#guard.blocked;
  }

  /** The process of a server is being replaced. */
  get isReplacing(): boolean {
    return this.#renewal !== undefined;
  }

  /** Whether this node's agent is being replaced deliberately. */
  isRenewing(node: string): boolean {
    return this.#parts.agents.isInProgress(node);
  }

  outlookOf({ server, startedAt }: Pick<RenewableServer, "server" | "startedAt">): RenewalOutlook {
    const { agents } = this.#parts;
    const periodMs = this.#parts.periodMs();
    const dueAt = periodMs > 0 && startedAt !== undefined ? startedAt + periodMs : undefined;
    const renewal = this.#renewal?.server === server ? this.#renewal : undefined;
    if (renewal?.wait.state === "blocked") return { dueAt, now: renewal.wait.detail };
    if (renewal || agents.isInProgress(server)) return { dueAt, now: "its process is being replaced" };
    const problem = this.#guard.problemOf(server);
    if (problem !== undefined) return { dueAt, now: `a new process might not start: ${problem}` };
    const isDue = this.#asked.has(server) || agents.isAsked(server) || (dueAt !== undefined && dueAt <= Date.now());
    return { dueAt, now: isDue ? (this.#wait ?? NEXT).detail : undefined };
  }

  get actions(): RunningAction[] {
    const action = { kind: "rejuvenation", title: "Rejuvenation" } as const;
    const wait = this.#wait;
    if (this.#isInProgress) return [{ ...action, wait: wait ?? NEXT }];
    // Nobody is waiting for a scheduled round that has not begun, so a short outage of a server needs no second alert.
    return wait?.state === "blocked" ? [{ ...action, wait: { ...wait, state: "working" } }] : [];
  }

  get #wait(): Wait | undefined {
    const ofAgents = this.#parts.agents.wait;
    return this.#renewal?.wait ?? (ofAgents?.state === "working" ? ofAgents : (this.#postponed ?? ofAgents));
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
    const { agents, degrees } = this.#parts;
    const isOfAgents = agents.names.some((name) => agents.isAsked(name) || agents.isInProgress(name));
    const hasSurgeServers = SERVER_COMPONENTS.some((component) => degrees.surge.has(component));
    return this.#renewal !== undefined || this.#asked.size > 0 || isOfAgents || hasSurgeServers;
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
    if (this.#isPolling) return;
    this.#isPolling = true;
    try {
      if (this.#renewal) await this.#follow(this.#renewal);
      else await this.#startNext();
    } catch (error) {
      this.#postponed = working(error instanceof Error ? error.message : String(error));
      this.#parts.log.warn({ error: this.#postponed.detail }, "rejuvenation postponed");
    } finally {
      this.#isPolling = false;
      this.noteTolerance();
    }
  }

  async #startNext(): Promise<void> {
    const { agents } = this.#parts;
    const periodMs = this.#parts.periodMs();
    const due = this.#servers().filter(
      ({ server, startedAt }) =>
        this.#asked.has(server) || (periodMs > 0 && startedAt !== undefined && Date.now() - startedAt >= periodMs),
    );
    await this.#guard.review(this.#targets([...agents.due, ...due.map(({ server }) => server)]));
    // An agent that is being replaced cannot start anything.
    if (!agents.step((node) => this.#guard.problemOf(node) === undefined)) await this.#take(this.#next());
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

  #next(): RenewalStep {
    const { self, degrees, periodMs, isPaused } = this.#parts;
    if (isPaused?.()) return { kind: "nothing" };
    if (degrees.isChanging) {
      this.#postponed = queued("servers are being added, removed or moved");
      return { kind: "nothing" };
    }
    this.#postponed = undefined;
    // A blocked server keeps its process, and does not hold up the others.
    const servers = this.#servers().filter(({ server }) => this.#guard.problemOf(server) === undefined);
    const leewayOf = (component: ServerComponent): Leeway => this.#leewayOf(component);
    return nextRenewal({ self, servers, asked: this.#asked, periodMs: periodMs(), wall: Date.now(), leewayOf });
  }

  #leewayOf(component: ServerComponent): Leeway {
    const { degrees, registry } = this.#parts;
    const { faultsToleratedNow: now, faultsToleratedByDesign: byDesign } = degrees.statusOf(component);
    const isAlone = registry.servers.some((each) => each.component === component && this.#alone.has(each.server));
    const refused = this.#refused.get(component);
    const because = isAlone
      ? "temporary servers were turned off for this run"
      : refused && refused.until > Date.now() && refused.because;
    const standIns = degrees.surge.has(component) ? "there" : because ? { because } : "possible";
    return { now, byDesign, standIns };
  }

  async #take(step: RenewalStep): Promise<void> {
    if (step.kind === "renew") await this.#begin(step.server);
    else if (step.kind === "postpone") this.#postpone(step.server, step.because);
    else if (step.kind !== "nothing") await this.#change(step.kind, step.component);
  }

  #postpone(server: ServerName, because: string): void {
    const component = this.#parts.registry.server(server)?.component;
    const wait = component ? groupWait(this.#parts, component, because) : working(because);
    const detail = wait.state === "blocked" ? `${because}; ${wait.detail}` : because;
    this.#postponed = { ...wait, detail: `${server}: ${detail}` };
  }

  async #change(kind: "standIn" | "standDown", component: ServerComponent): Promise<void> {
    const { degrees, log } = this.#parts;
    const refused = this.#refused.get(component);
    if (refused && refused.until > Date.now()) {
      this.#postponed = working(refused.because);
      return;
    }
    this.#refused.delete(component);
    try {
      await (kind === "standIn" ? degrees.surge.begin(component) : degrees.surge.end(component));
    } catch (error) {
      if (!(error instanceof AdministrationError)) throw error;
      this.#refused.set(component, { because: error.message, until: Date.now() + REFUSED_MS });
      log.info({ kind, component, because: error.message }, "temporary servers could not be added or removed");
    }
  }

  async #begin(server: ServerName): Promise<void> {
    const { registry, membership, admission, log } = this.#parts;
    const view = registry.server(server);
    if (!view) {
      this.#forget(server);
      return;
    }
    const { component, report } = view;
    if (report === undefined) {
      this.#postponed = working(`the agent of ${view.node} has not reported yet`);
      return;
    }
    // A server that is not yet a member makes the group weaker than it looks.
    const waitsFor = await admission.waitsFor(component);
    if (waitsFor !== undefined) {
      this.#postponed = groupWait(this.#parts, component, waitsFor);
      return;
    }
    if ((await this.#guard.checkNow({ name: server, component, node: view.node })) !== undefined) return;
    this.#forget(server);
    const { incarnation } = report;
    this.#renewal = { server, component, incarnation, wait: restarting(server) };
    log.info({ server, startedAt: startedAtOf(incarnation) }, "replacing the server's process");
    const isDrained = component === "execution-server";
    if (isDrained) {
      admission.release([server]);
      await pause(DRAIN_MS);
    }
    membership.replace(server);
    if (isDrained) admission.endRelease([server]);
  }

  #forget(server: ServerName): void {
    this.#asked.delete(server);
    this.#alone.delete(server);
  }

  async #follow(renewal: Renewal): Promise<void> {
    const { registry, admission } = this.#parts;
    const { server, component, incarnation } = renewal;
    const view = registry.server(server);
    const isNew = view?.state === "up" && view.report !== undefined && view.report.incarnation !== incarnation;
    const progress = isNew ? await admission.waitsFor(component) : undefined;
    if (!view || (isNew && progress === undefined)) this.#renewal = undefined;
    else if (progress !== undefined) renewal.wait = groupWait(this.#parts, component, progress);
    else renewal.wait = blockedBy(this.#parts, [server]) ?? restarting(server);
  }
}
