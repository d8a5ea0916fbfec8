/**
 * The parts of the configuration manager and node agents that the request path needs. It sends the regulator the list
 * of execution servers, kills the processes that the regulator discards, and restarts whatever crashed. It is scripted,
 * and trusted as in the fault model; the real manager is tested on a real cluster.
 */
import { faultsToleratedBy } from "@redoubt/protocol";
import {
  type AnyMessage,
  type ApplicationChoice,
  type Component,
  DATA_FORMAT,
  type DamageEvent,
  type RegulatorFact,
  type RequestId,
  type ServerName,
} from "@redoubt/shared";
import type { SeededRandom } from "../random.ts";

/** The share of released replies audited in the basic profile; high, so that every world has some. */
const AUDIT_PERCENT = 20;

/** A gap this large comes from a regulator failover and will never be filled. */
const NUMBERS_SKIPPED = 5_000;

const STRIKES_MAX = 3;
const DRAIN_MS = 1_000;
const RUN_COMMANDS = 10;
const RUN_REPEAT_MS = 700;

export interface ManagerDependencies {
  readonly later: (delayMs: number, run: () => void) => void;
  /** The primary. */
  readonly regulator: () => ServerName;
  readonly send: (to: ServerName, receiver: Component, message: AnyMessage) => void;
  /** Kills the process and starts a new one of the same name; passes the new incarnation to `started`. */
  readonly replace: (server: ServerName, afterMs: number, started: (incarnation: string) => void) => void;
  readonly count: (kind: string) => void;
  readonly fact: (fact: RegulatorFact) => void;
  /** An administrator releases a held request. */
  readonly releases: (requestId: RequestId) => void;
  /** Whether administrators run the rejected requests of this client. */
  readonly runsRejectedOf: (clientId: string) => boolean;
}

export interface ManagerPlan {
  readonly executionServers: readonly ServerName[];
  readonly acceptanceTestServers: readonly ServerName[];
  /** Every state replica. */
  readonly members: readonly ServerName[];
  /** How many of them are configured as members initially; all by default. */
  readonly wantedMembers?: number;
  readonly masters: readonly ServerName[];
  readonly faultsTolerated: number;
  /** The application versions that alternate; the first is active initially. */
  readonly versions: readonly string[];
  readonly profile: "optimized" | "basic";
  readonly learns?: boolean;
  readonly clients: readonly {
    readonly id: string;
    readonly name: string;
    readonly keyHash: string;
    readonly roles: readonly string[];
  }[];
}

export class SimulatedManager {
  readonly #plan: ManagerPlan;
  #members: readonly ServerName[];
  readonly #dependencies: ManagerDependencies;
  readonly #random: SeededRandom;
  readonly #incarnations = new Map<ServerName, string>();
  /** Execution servers that temporarily get no work. */
  readonly #runs = new Set<RequestId>();
  readonly #withheld = new Set<ServerName>();
  /** For each accused replica, the processes that it was seen with. */
  readonly #strikes = new Map<ServerName, Set<string>>();
  readonly #damage = new Set<string>();
  #version = 1;
  #factsThrough = 0;
  /** The sequence number of the latest version activation. */
  #order = 0;
  /** The choice of a deployment that changes indexes. */
  #deployed: ApplicationChoice | undefined;
  #pausedFor: number | undefined;

  constructor(plan: ManagerPlan, random: SeededRandom, dependencies: ManagerDependencies) {
    this.#plan = plan;
    this.#members = plan.members.slice(0, plan.wantedMembers);
    this.#random = random;
    this.#dependencies = dependencies;
    for (const server of plan.executionServers) this.#incarnations.set(server, `${server}/1`);
  }

  start(): void {
    if (this.#plan.versions.length > 1) this.#chooseLater();
    this.#repeat();
  }

  #repeat(): void {
    this.#configure();
    this.#dependencies.later(200, () => this.#repeat());
  }

  /** Upgrades and rolls back repeatedly, regardless of other faults. */
  #chooseLater(): void {
    this.#dependencies.later(this.#random.between(100, 900), () => {
      this.#order += 1;
      this.#dependencies.count("versionsChosen");
      this.#configure();
      this.#chooseLater();
    });
  }

  get #choice() {
    const { versions } = this.#plan;
    if (this.#deployed) return { application: this.#deployed };
    if (this.#order === 0) return {};
    const at = (order: number): string => versions[order % versions.length] as string;
    const isForward = this.#order % versions.length !== 0;
    return {
      application: {
        order: this.#order,
        current: at(this.#order),
        trialRequests: 100,
        ...(isForward ? { replaces: at(this.#order - 1) } : {}),
      },
    };
  }

  choose(choice: ApplicationChoice | undefined): void {
    this.#deployed = choice;
    this.#configure();
  }

  /** Begins the pause of this repair, or ends it. */
  pauseFor(repair: number | undefined): void {
    this.#pausedFor = repair;
    this.#configure();
  }

  receive(message: AnyMessage): void {
    if (message.kind !== "regulatorFacts") return;
    for (const { number, fact } of message.facts) {
      if (number !== this.#factsThrough + 1 && number < this.#factsThrough + NUMBERS_SKIPPED) continue;
      this.#factsThrough = number;
      this.#dependencies.fact(fact);
      if (fact.kind === "quarantined" && fact.state === "held") this.#decide(fact.requestId);
      if (fact.kind === "quarantineChanged" && fact.runsAs) this.#runs.add(fact.runsAs);
      if (fact.kind === "quarantined" && this.#dependencies.runsRejectedOf(fact.clientId)) this.#run(fact.requestId);
      if (fact.kind === "discardServer" && this.#incarnations.get(fact.server) === fact.incarnation)
        this.#restart(fact.server);
      if (fact.kind !== "misbehaviour" || !fact.accusation) continue;
      if (fact.accusation.alternative) this.#strike(fact.server, fact.accusation.alternative);
      else this.#dependencies.count("convictions");
    }
    this.#sendToRegulator({ kind: "factsAcknowledged", through: this.#factsThrough });
  }

  /** The simulated masters forward no reports, so it hears them from the replica. */
  countDamage(server: ServerName, events: readonly DamageEvent[]): void {
    for (const { index, number, state } of events) {
      if (index === undefined || this.#damage.has(`${server} ${number}`)) continue;
      this.#damage.add(`${server} ${number}`);
      this.#dependencies.count(state === "found" ? "indexesFound" : "indexesRepaired");
    }
  }

  /** Either the accused or this process lies. The process is drained and replaced, until the accused would be convicted. */
  #strike(accused: ServerName, { server, incarnation }: { server: ServerName; incarnation: string }): void {
    const strikes = this.#strikes.get(accused) ?? new Set();
    if (strikes.size >= STRIKES_MAX || strikes.has(incarnation)) return;
    this.#strikes.set(accused, strikes.add(incarnation));
    if (this.#withheld.size + 1 < this.#incarnations.size) this.withhold(server, DRAIN_MS);
    this.#dependencies.later(DRAIN_MS, () => {
      if (this.#incarnations.get(server) === incarnation) this.executionServerDied(server);
    });
  }

  /** What administrators do about a held request: release it, twice and in two tabs; confirm it; or nothing. */
  #decide(requestId: RequestId): void {
    const random = this.#random.fork(`decision about ${requestId}`);
    const order = (name: string, kind: "release" | "confirm", delayMs: number): void =>
      this.#dependencies.later(delayMs, () => {
        if (kind === "release") this.#dependencies.releases(requestId);
        const action = kind === "release" ? { kind, requestId, rerun: false } : { kind, requestId };
        this.#sendToRegulator({ kind: "quarantineOrder", order: `${name}/${requestId}`, action });
      });
    const first = random.between(5, 500);
    if (random.chance(0.6)) {
      order("one", "release", first);
      order(random.chance(0.5) ? "one" : "two", "release", first + random.between(0, 300));
    } else if (random.chance(0.5)) order("one", "confirm", first);
  }

  /** The command is repeated, because it or its record may be lost. A run that fails is left alone. */
  #run(requestId: RequestId): void {
    if (this.#runs.has(requestId)) return;
    const firstMs = this.#random.fork(`run of ${requestId}`).between(5, 300);
    const action = { kind: "release", requestId, rerun: true } as const;
    for (let repeat = 0; repeat < RUN_COMMANDS; repeat++)
      this.#dependencies.later(firstMs + repeat * RUN_REPEAT_MS, () =>
        this.#sendToRegulator({ kind: "quarantineOrder", order: `run-${repeat}/${requestId}`, action }),
      );
  }

  /** The health monitor saw the process die. */
  executionServerDied(server: ServerName): void {
    const incarnation = this.#incarnations.get(server);
    if (incarnation === undefined) return;
    this.#dependencies.later(this.#random.between(2, 40), () => {
      this.#sendToRegulator({ kind: "serverGone", server, incarnation, cause: "killed" });
    });
    this.#restart(server);
  }

  /** Tells the regulator to give this server no work for `forMs`; the process keeps running. */
  withhold(server: ServerName, forMs: number): void {
    if (this.#withheld.has(server)) return;
    this.#withheld.add(server);
    this.#configure();
    this.#dependencies.later(forMs, () => {
      this.#withheld.delete(server);
      this.#configure();
    });
  }

  #restart(server: ServerName): void {
    this.#incarnations.delete(server);
    this.#configure();
    this.#dependencies.replace(server, this.#random.between(30, 250), (incarnation) => {
      this.#incarnations.set(server, incarnation);
      this.#configure();
    });
  }

  /** Configures `count` members, with the most faults that they can tolerate, skipping the first `after` replicas. */
  wantMembers(count: number, after = 0): void {
    this.wantReplicas(this.#plan.members.slice(after, after + count));
  }

  wantReplicas(members: readonly ServerName[]): void {
    this.#members = members;
    this.#configure();
  }

  /** Sends the desired set of voting masters once. */
  wantMasters(masters: readonly ServerName[], failedReplicas?: readonly ServerName[]): void {
    const message = { kind: "changeMasters", masters, ...(failedReplicas && { failedReplicas }) } as const;
    for (const master of this.#plan.masters) this.#dependencies.send(master, "state-master", message);
  }

  #sendToRegulator(message: AnyMessage): void {
    this.#dependencies.send(this.#dependencies.regulator(), "traffic-regulator", message);
  }

  #configure(): void {
    const { masters, acceptanceTestServers, profile, clients } = this.#plan;
    const members = this.#members;
    const faultsTolerated = Math.min(this.#plan.faultsTolerated, faultsToleratedBy(members.length));
    this.#version += 1;
    this.#sendToRegulator({
      kind: "regulatorConfiguration",
      version: this.#version,
      clients: clients as never,
      executionServers: [...this.#incarnations]
        .filter(([server]) => !this.#withheld.has(server))
        .map(([server, incarnation]) => ({ server, incarnation, publicKey: incarnation })),
      acceptanceTestServers,
      members,
      masters,
      faultsTolerated,
      profile,
      acceptanceFaultsTolerated: faultsToleratedBy(acceptanceTestServers.length),
      auditPercent: AUDIT_PERCENT,
      strictPaper: false,
      trial: { answers: 5, isDevelopment: false },
      exemptAddresses: [],
      ...(this.#plan.learns ? { switches: { isLearningPaused: false, isBlockingPaused: false } } : {}),
      ...(this.#pausedFor !== undefined && { pausedFor: this.#pausedFor }),
      ...this.#choice,
      dataFormat: DATA_FORMAT,
    });
  }
}
