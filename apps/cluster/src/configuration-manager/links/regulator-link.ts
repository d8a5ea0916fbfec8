/**
 * The manager's messages to the traffic regulator: its clients and servers (the full, versioned state, resent until
 * acknowledged), which processes have exited, and administrators' decisions. Only responses to queries come back here;
 * facts.ts handles the regulator's events.
 */
import { randomUUID } from "node:crypto";
import { type EndedProcess, faultsToleratedBy } from "@redoubt/protocol";
import {
  type ActiveRule,
  DATA_FORMAT,
  type DefenceSwitches,
  type DryRunOutcome,
  type InputPage,
  type PauseStatus,
  type QuarantineOrderMessage,
  type ReadLogMessage,
  type RegulatorConfigurationMessage,
  type RegulatorFact,
  type ReplayRequestMessage,
  type RequestId,
  type ReviewDecision,
  type ReviewEffects,
  type RuleCounts,
  SETTING_DEFAULTS,
  type ServerName,
} from "@redoubt/shared";
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { neverBlocked } from "../../runtime/configuration/listener-settings.ts";
import { inStep } from "../../runtime/in-step.ts";
import type { ServerProcess } from "../../runtime/server-process.ts";
import { UnconfirmedOrder } from "../api/actor.ts";
import { checkPreview } from "../api/previews.ts";
import type { Membership } from "../membership/membership.ts";
import type { Registry } from "../membership/registry.ts";
import type { ServerView } from "../membership/views.ts";
import { provedServers } from "../storage/conviction-records.ts";
import { type MemoryPart, nextVersion } from "../storage/memory.ts";
import { ExecutionList } from "./execution-list.ts";
import { Questions } from "./questions.ts";
import { answered, type LogPage, RegulatorQueries } from "./regulator-queries.ts";

type Memory = MemoryPart<"regulator", "processes" | "drills" | "convictions" | "applications">;

const REPEAT_MS = 2_000;
/** The canary period of an operation in a new version ends after this many completed requests. */
const TRIAL_ANSWERS = 20;
const COMMAND_TIMEOUT_MS = 5_000;
/** Each request of a bulk decision is several database writes. */
const ORDER_MS_PER_REQUEST = 100;
/** The caller of a decision must get its answer before a proxy gives up, which often happens after 30 s. */
const RECORDING_MS_MAX = 15_000;
/** Longer than the regulator's own timeout for a replay, plus a failover. */
const REPLAY_TIMEOUT_MS = 45_000;
const REPLAY_REPEAT_MS = 1_000;

type Content = Omit<RegulatorConfigurationMessage, "kind" | "version">;
type Clients = Content["clients"];

/** Runs that include drills on queries, whose reads must reach an execution server. */
const SERVICE_DRILLS = /ALL|C\d/i;

export class RegulatorLink {
  readonly #cluster: ClusterFile;
  readonly #server: ServerProcess;
  readonly #memory: Memory;
  readonly #membership: Membership;
  readonly #registry: Registry;
  readonly #executionList: ExecutionList;
  readonly #rest: () => void;
  readonly queries = new RegulatorQueries((message) => this.#server.send(this.name, message));
  readonly replays = new Questions<DryRunOutcome>();
  readonly #waiting = new Set<(fact: RegulatorFact) => void>();
  /** Servers that get no more work, and state replicas that are to leave their group, because they are about to be stopped. */
  readonly #drained = new Set<ServerName>();
  #clients: Clients | undefined;
  #rules: readonly ActiveRule[] = [];
  #loadPolicies: Content["loadPolicies"];
  #pausedFor: number | undefined;
  #soon: NodeJS.Immediate | undefined;
  #sentTo: ServerName | undefined;
  /** Returns the current allow list. Called on every tick, because entries expire. */
  #allowed: () => NonNullable<RegulatorConfigurationMessage["allowed"]> = () => ({ principals: [], addresses: [] });
  #switches: DefenceSwitches = { isLearningPaused: false, isBlockingPaused: false };
  #sent: { readonly text: string; readonly message: RegulatorConfigurationMessage } | undefined;

  constructor(parts: {
    readonly cluster: ClusterFile;
    readonly server: ServerProcess;
    readonly memory: Memory;
    readonly membership: Membership;
    readonly registry: Registry;
  }) {
    this.#cluster = parts.cluster;
    this.#server = parts.server;
    this.#memory = parts.memory;
    this.#membership = parts.membership;
    this.#registry = parts.registry;
    this.#executionList = new ExecutionList(parts.registry, parts.memory);
    this.#rest = inStep(() => this.#repeat(), REPEAT_MS);
  }

  close(): void {
    this.#rest();
    clearImmediate(this.#soon);
  }

  /** The primary regulator: the one with the newest lease. */
  get name(): ServerName {
    const epochOf = ({ health }: ServerView): number => (health?.role === "primary" ? (health.counters.epoch ?? 0) : 0);
    const views = this.#registry.of("traffic-regulator");
    const newest = views.reduce<ServerView | undefined>(
      (best, view) => (epochOf(view) > (best ? epochOf(best) : 0) ? view : best),
      undefined,
    );
    return newest?.server ?? this.#membership.of("traffic-regulator")[0]?.server ?? "traffic-regulator-1";
  }

  /** How many log records this standby lacks, according to the primary. */
  lagOf(server: ServerName): number | undefined {
    return this.#registry.server(this.name)?.health?.counters[`lag.${server}`];
  }

  /** Called when a regulator reports. A new primary may lack the configuration that its predecessor received. */
  checkPrimary(): void {
    const { name } = this;
    if (name === this.#sentTo) return;
    this.#sentTo = name;
    this.resendConfiguration();
  }

  /** Clients are loaded from the database. Until then no configuration is sent, and the regulator keeps its own. */
  setClients(clients: Clients): void {
    this.#clients = clients;
    this.configure();
  }

  setRules(rules: readonly ActiveRule[]): void {
    this.#rules = rules;
    this.configure();
  }

  /** Returns the version of the first configuration that has them. */
  setLoadPolicies(policies: NonNullable<Content["loadPolicies"]>): number {
    this.#loadPolicies = policies.length === 0 ? undefined : policies;
    this.configure();
    const isSent = JSON.stringify(this.#sent?.message.loadPolicies) === JSON.stringify(this.#loadPolicies);
    return this.#memory.value.configurationVersion + (isSent ? 0 : 1);
  }

  allowBy(allowed: () => NonNullable<RegulatorConfigurationMessage["allowed"]>): void {
    this.#allowed = allowed;
  }

  setSwitches(switches: DefenceSwitches): void {
    this.#switches = switches;
    this.configure();
  }

  /** Makes all requests wait, except those of the repair with this ID. Undefined resumes them. */
  pauseFor(repair: number | undefined): void {
    this.#pausedFor = repair;
    this.configure();
  }

  async readPause(): Promise<PauseStatus> {
    return answered((await this.queries.ask({ about: "pause" })).pause);
  }

  drain(servers: readonly ServerName[]): void {
    for (const server of servers) this.#drained.add(server);
    this.configure();
  }

  endDrain(servers: readonly ServerName[]): void {
    for (const server of servers) this.#drained.delete(server);
    this.configure();
  }

  /** Sends the configuration if anything in it changed. */
  configure(): void {
    if (!this.#clients || !this.#membership.isPlaced) return;
    const executionServers = this.#executionList.update(this.#drained);
    if (!executionServers) return;
    const content = this.#content(this.#clients, executionServers);
    const text = JSON.stringify(content);
    if (this.#sent?.text === text) return;
    const version = nextVersion(this.#memory.value.configurationVersion);
    this.#memory.value.configurationVersion = version;
    this.#memory.changed();
    const message = { kind: "regulatorConfiguration", version, ...content } as const;
    this.#sent = { text, message };
    this.#server.send(this.name, message);
  }

  /** Deferred, because reports arrive in bursts. */
  configureSoon(): void {
    this.#soon ??= setImmediate(() => {
      this.#soon = undefined;
      this.configure();
    });
  }

  /** Resends the configuration to a regulator that has just started. */
  resendConfiguration(): void {
    this.configure();
    if (this.#sent) this.#server.send(this.name, this.#sent.message);
  }

  serverGone(server: ServerName, { incarnation, cause, isOrdered = false }: EndedProcess): void {
    this.#server.send(this.name, { kind: "serverGone", server, incarnation, cause, isOrdered });
    this.configure();
  }

  acknowledge(through: number): void {
    this.#server.send(this.name, { kind: "factsAcknowledged", through });
  }

  /** Reads a log; `unavailable` when the regulator does not answer. */
  readLog(log: ReadLogMessage["log"], limit: number, requestId?: RequestId, clientId?: string): Promise<LogPage> {
    return this.queries.readLog({
      log,
      limit,
      ...(requestId === undefined ? {} : { requestId }),
      ...(clientId === undefined ? {} : { clientId }),
    });
  }

  searchLog(search: Pick<ReadLogMessage, "log" | "limit" | "clientId" | "filter">): Promise<LogPage> {
    return this.queries.readLog(search);
  }

  /** What the regulator would do on this decision now. */
  async preview(preview: ReviewDecision): Promise<ReviewEffects> {
    const { effects } = await this.queries.ask({ about: "effects", decision: preview });
    return answered(effects);
  }

  async readRuleCounts(): Promise<readonly RuleCounts[]> {
    return answered((await this.queries.ask({ about: "ruleCounts" })).ruleCounts);
  }

  async readInputs(log: "L1" | "L2", after: string): Promise<InputPage> {
    return answered((await this.queries.ask({ about: "inputs", log, after })).inputs);
  }

  /**
   * Resolves with the effects once they are recorded, or after a timeout for that: the answer shows that they are in force. With `previewId`, the regulator does nothing unless the effects are
   * still those of that preview.
   */
  async decide(decision: ReviewDecision, by: string, previewId?: string): Promise<ReviewEffects> {
    const order = `${randomUUID()}/${by}`;
    const { answer } = this.queries.pages.ask(COMMAND_TIMEOUT_MS, order);
    const action = { kind: "decide", decision, ...(previewId === undefined ? {} : { previewId }) } as const;
    // The regulator's answer and its events may arrive in either order.
    let recorded = 0;
    const count = (fact: RegulatorFact): void => {
      if (fact.kind === "quarantineChanged" && fact.order === order) recorded++;
      if (decision.kind === "unblock" && fact.kind === "hostUnblocked" && fact.by === order) recorded++;
    };
    this.#waiting.add(count);
    try {
      this.#server.send(this.name, { kind: "quarantineOrder", order, action });
      const effects = (await answer)?.effects;
      if (!effects) throw new UnconfirmedOrder();
      checkPreview(previewId, effects.previewId);
      const expected = decision.kind === "unblock" ? 1 : effects.requestIds.length;
      const timeoutMs = COMMAND_TIMEOUT_MS + (expected + effects.senders.length) * ORDER_MS_PER_REQUEST;
      if (recorded < expected) await this.#awaitFact(() => recorded >= expected, Math.min(timeoutMs, RECORDING_MS_MAX));
      return effects;
    } finally {
      this.#waiting.delete(count);
    }
  }

  /** A replay has no effect, so the request is repeated, and a regulator that has taken over runs it again. */
  async replay(request: Omit<ReplayRequestMessage, "kind" | "query">): Promise<DryRunOutcome> {
    const { query, answer } = this.replays.ask(REPLAY_TIMEOUT_MS);
    const send = (): void => void this.#server.send(this.name, { kind: "replayRequest", query, ...request });
    const timer = setInterval(send, REPLAY_REPEAT_MS);
    send();
    const outcome = await answer;
    clearInterval(timer);
    return answered(outcome);
  }

  cancel(requestId: RequestId, by: string): void {
    this.#server.send(this.name, { kind: "cancelRequest", requestId, by });
  }

  /** Sends a command and waits for the event that confirms it. */
  async order(
    order: string,
    action: QuarantineOrderMessage["action"],
    isDone: (fact: RegulatorFact) => boolean,
  ): Promise<void> {
    const done = this.#awaitFact(isDone);
    this.#server.send(this.name, { kind: "quarantineOrder", order, action });
    if (!(await done)) throw new UnconfirmedOrder();
  }

  /** Called for each event after it has been recorded. */
  noteFact(fact: RegulatorFact): void {
    for (const listener of this.#waiting) listener(fact);
  }

  #awaitFact(isDone: (fact: RegulatorFact) => boolean, timeoutMs = COMMAND_TIMEOUT_MS): Promise<boolean> {
    return new Promise((resolve) => {
      const listener = (fact: RegulatorFact): void => {
        if (isDone(fact)) end(true);
      };
      const end = (done: boolean): void => {
        clearTimeout(timer);
        this.#waiting.delete(listener);
        resolve(done);
      };
      const timer = setTimeout(() => end(false), timeoutMs);
      this.#waiting.add(listener);
    });
  }

  #repeat(): void {
    this.configure();
    const acknowledged = this.#registry.server(this.name)?.health?.counters.configurationVersion;
    // A former manager whose clock was ahead may have sent a version that it did not save.
    if (acknowledged !== undefined && acknowledged > this.#memory.value.configurationVersion) {
      this.#memory.value.configurationVersion = acknowledged;
      this.#sent = undefined;
      this.configure();
    } else if (this.#sent && acknowledged !== this.#sent.message.version)
      this.#server.send(this.name, this.#sent.message);
  }

  #content(clients: Clients, executionServers: Content["executionServers"]): Content {
    const { profile, strictPaper, development, settings } = this.#cluster;
    const names = (component: Parameters<Membership["of"]>[0]): ServerName[] =>
      this.#membership.of(component).map(({ server }) => server);
    const members = names("state-replica").filter((server) => !this.#drained.has(server));
    return {
      clients,
      executionServers,
      acceptanceTestServers: profile === "basic" ? names("acceptance-test-server") : [],
      members,
      masters: names("state-master"),
      faultsTolerated: faultsToleratedBy(members.length),
      profile,
      acceptanceFaultsTolerated: Number(
        settings.acceptanceFaultsTolerated ?? SETTING_DEFAULTS.acceptanceFaultsTolerated,
      ),
      ...(settings.auditPercent === undefined ? {} : { auditPercent: Number(settings.auditPercent) }),
      strictPaper,
      ...(SERVICE_DRILLS.test(this.#memory.value.drill?.drill ?? "") && { executesReads: true }),
      ...(this.#pausedFor !== undefined && { pausedFor: this.#pausedFor }),
      exemptAddresses: neverBlocked(this.#cluster),
      allowed: this.#allowed(),
      switches: {
        ...this.#switches,
        isExactOnly: Number(settings.exactSignaturesOnly ?? SETTING_DEFAULTS.exactSignaturesOnly) !== 0,
      },
      ...(this.#rules.length === 0 ? {} : { rules: this.#rules }),
      ...(this.#loadPolicies && { loadPolicies: this.#loadPolicies }),
      ...(settings.blockMs === undefined ? {} : { blockMs: Number(settings.blockMs) }),
      ...this.#application,
      ...this.#convictions,
      trial: { answers: TRIAL_ANSWERS, isDevelopment: development },
      dataFormat: DATA_FORMAT,
    };
  }

  get #convictions(): Pick<RegulatorConfigurationMessage, "generations" | "convicted"> {
    const book = this.#memory.value.convictions;
    const convicted = provedServers(book);
    return { ...(book && { generations: { ...book.generations } }), ...(convicted.length > 0 && { convicted }) };
  }

  get #application(): Pick<RegulatorConfigurationMessage, "application"> {
    const { proposed, choice } = this.#memory.value.applications ?? {};
    const sent = proposed ?? choice;
    if (!sent) return {};
    const { replaces, ...others } = sent;
    return { application: { ...others, ...(replaces === undefined ? {} : { replaces }) } };
  }
}
