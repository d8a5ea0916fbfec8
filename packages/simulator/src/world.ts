/**
 * The world of one seed: the real cores of a whole cluster in virtual time, with clients, a scripted manager, a faulty
 * network, crashing hosts and intruders. It checks nothing; it only runs events and records what is externally visible.
 */
import type { Adversary } from "@redoubt/adversary";
import type {
  AcceptanceTestEffect,
  ApplyEffect,
  DeriveEffect,
  PublishedFact,
  RespondEffect,
  SendEffect,
  StateMasterEffect,
  StateMasterRecord,
} from "@redoubt/protocol";
import { BREAKER_OPEN_MS } from "@redoubt/protocol";
import { type AnyMessage, type Component, MAY_SEND, type ServerName } from "@redoubt/shared";
import { SimulatedClient } from "./cluster/clients.ts";
import { buildCluster, type SimulatedCluster } from "./cluster/cluster.ts";
import { deploymentFor, type SimulatedDeployment } from "./cluster/deployment.ts";
import { Exchanges } from "./cluster/exchanges.ts";
import { RegulatorFailover } from "./cluster/failover.ts";
import { SimulatedErasures } from "./cluster/erasures.ts";
import { SimulatedManager } from "./cluster/manager.ts";
import { databasesOf, type MasterDatabases } from "./cluster/master-databases.ts";
import { diskCounts, retentionFor, type SimulatedRetention, snapshotsOf } from "./cluster/retention.ts";
import { type ExecuteEffect, runDerive, runExecution, runTest } from "./cluster/workers.ts";
import { FaultInjector } from "./faults/fault-injector.ts";
import { Intruders } from "./faults/intruders.ts";
import { BatchWatch } from "./observation/batch-watch.ts";
import { HolderWatch } from "./observation/holder-watch.ts";
import { indexRowsOf } from "./observation/index-rows.ts";
import type { Observation, StoredChange } from "./observation/observation.ts";
import { QuarantineWatch } from "./observation/quarantine-watch.ts";
import { TruncationWatch } from "./observation/truncation-watch.ts";
import { ClientWatches } from "./observation/watches.ts";
import { Witness } from "./observation/witness.ts";
import { type SeededRandom, seededRandom } from "./random.ts";
import { Host, type HostEffect } from "./runtime/host.ts";
import { type FaultCounts, Network } from "./runtime/network.ts";
import { CPU_PROBE_MS, type CpuProbeEffect, durationOfExecution, probeCpu } from "./runtime/processors.ts";
import { SendQueues } from "./runtime/send-queues.ts";
import { VirtualTime } from "./runtime/virtual-time.ts";
import type { WorldPlan } from "./world-plan.ts";

const MANAGER = "configuration-manager-1";
/** Labelling and re-propagation finish within this time after the last reply. */
const REST_MS = 3_000;

export class World {
  readonly counts: FaultCounts = {};
  readonly clients: readonly SimulatedClient[];
  readonly time = new VirtualTime();
  readonly #network: Network;
  readonly #queues: SendQueues | undefined;
  readonly #random: SeededRandom;
  readonly #plan: WorldPlan;
  readonly #hosts = new Map<ServerName, Host>();
  readonly #cluster: SimulatedCluster;
  readonly #manager: SimulatedManager;
  readonly #injector: FaultInjector;
  readonly #intruders: Intruders;
  readonly #witness: Witness;
  readonly #databases: MasterDatabases;
  readonly #quarantines = new QuarantineWatch();
  readonly #truncations = new TruncationWatch();
  readonly #failover: RegulatorFailover;
  readonly #exchanges: Exchanges;
  readonly #holders = new HolderWatch((kind) => this.#count(kind));
  readonly #batches = new BatchWatch((kind) => this.#count(kind));
  readonly #watches = new ClientWatches((server) => this.#intruders.isInnocent(server), this.counts);
  readonly #retention: SimulatedRetention | undefined;
  readonly #erasures: SimulatedErasures | undefined;
  readonly #deployment: SimulatedDeployment | undefined;
  readonly #formerlyStored: StoredChange[] = [];
  #operationId = 0;
  #isHealed = false;

  constructor(plan: WorldPlan) {
    this.#plan = plan;
    this.#random = seededRandom(plan.seed);
    this.#intruders = new Intruders(this.#random.fork("lies"), plan.accomplices ?? [], (kind) => this.#count(kind));
    this.#network = new Network(this.#random.fork("network"), this.counts);
    const clientNames = [...new Set(plan.clients.map(({ name, principal }) => principal ?? name))];
    this.#cluster = buildCluster(plan.shape, plan.hasher, this.#random.fork("cores"), clientNames, plan);
    for (const host of this.#cluster.hosts) this.#addHost(host);
    const hosts = this.#hosts;
    const later = (delay: number, run: () => void): void => this.time.later(delay, run);
    this.#queues = plan.queuesForReplicas ? new SendQueues(this.#random.fork("send queues"), later) : undefined;
    const count = (kind: string): void => this.#count(kind);
    const all = { hosts, later, count, start: (host: Host): void => this.#startHost(host) };
    this.#failover = new RegulatorFailover(all, this.#random.fork("succession"));
    const replicas = [...this.#hosts.values()].filter(({ component }) => component === "state-replica");
    this.#witness = new Witness(plan.hasher, this.#cluster.changesOn, () => replicas, plan.shape.faultsTolerated);
    this.#manager = new SimulatedManager(this.#cluster.manager, this.#random.fork("manager"), {
      later: (delay, run) => this.time.later(delay, run),
      regulator: () => this.#failover.primary,
      send: (to, receiver, message) => this.#transmit(MANAGER, "configuration-manager", to, receiver, message),
      replace: (server, after, started) => this.#replace(server, after, started),
      count,
      fact: (fact) => {
        this.#count(`fact:${fact.kind}`);
        this.#watches.reported(fact, this.time.now);
        if ("server" in fact && this.#intruders.isInnocent(fact.server)) this.#witness.reportedInnocent(fact);
      },
      runsRejectedOf: (clientId) => plan.clients.some(({ name, awaitsRuns }) => awaitsRuns && name === clientId),
      releases: (requestId) => {
        count("releasesOrdered");
        this.#quarantines.released(requestId);
      },
    });
    this.#databases = databasesOf(this, this.#random.fork("databases"));
    const sendToMasters = (message: AnyMessage): void => {
      for (const master of this.#cluster.manager.masters)
        this.#transmit(MANAGER, "configuration-manager", master, "state-master", message);
    };
    this.#retention = retentionFor(plan.shape, this, sendToMasters);
    const parts = { replicas, witness: this.#witness, changesOn: this.#cluster.changesOn, sendToMasters, count };
    this.#erasures = plan.shape.erases ? new SimulatedErasures(this, this.#random.fork("erasures"), parts) : undefined;
    this.#deployment = deploymentFor(plan, this, this.#databases, this.#manager, (input) =>
      this.#deliver(this.#failover.primary, input),
    );
    this.#injector = new FaultInjector({
      ...all,
      network: this.#network,
      takeOver: (former, onLease) => this.#failover.takeOver(former, onLease),
      arrive: (from, effect) => this.#send(this.host(from), effect),
      manager: this.#manager,
      diskLost: (server) => {
        if (this.#hasSnapshots && replicas.includes(this.host(server)))
          this.#formerlyStored.push(...this.#cluster.changesOn(this.host(server).disk.records));
        this.#witness.diskLost(server);
        this.#cluster.journalLost(server);
        this.#databases.lost(server);
      },
      databases: this.#databases,
      executionServerDied: (server) => this.#manager.executionServerDied(server),
      moveLeases: (forMs) => {
        if (this.#holders.holder !== "") this.#manager.withhold(this.#holders.holder, forMs);
      },
    });
    this.#exchanges = new Exchanges({
      time: this.time,
      random: this.#random,
      cluster: this.#cluster,
      failover: this.#failover,
      witness: this.#witness,
      watches: this.#watches,
      quarantines: this.#quarantines,
      count,
    });
    this.clients = plan.clients.map((client, index) => {
      const [now, nextId] = [() => this.time.now, () => ++this.#operationId];
      const submit = this.#exchanges.submit.bind(this.#exchanges);
      const random = this.#random.fork(client.name);
      return new SimulatedClient(client, `127.9.0.${index + 1}`, random, { now, nextId, later, submit });
    });
  }

  /** For inspecting a run manually. */
  host(server: ServerName): Host {
    const host = this.#hosts.get(server);
    if (!host) throw new Error(`no host ${server}`);
    return host;
  }

  /** Runs the safety phase, heals, and runs until everybody has an answer (or time is up). */
  run(): void {
    const { faults, safetyPhaseMs, livenessPhaseMs } = this.#plan;
    for (const host of this.#hosts.values()) this.#startHost(host);
    this.#manager.start();
    for (const client of this.clients) client.start();
    if (faults) this.#injector.schedule(faults);
    this.time.later(safetyPhaseMs / 2, () => this.#witness.takeSnapshot());
    this.time.runUntil(safetyPhaseMs, () => false);
    this.#witness.takeSnapshot();
    this.#isHealed = true;
    if (this.#plan.isServedBeforeHealing) this.#count("checkedBeforeHealing");
    for (const host of this.#hosts.values()) if (this.#isNoticed(this.#intruders.of(host.server))) host.crash("killed");
    this.#injector.heal();
    const isDone = (): boolean => this.clients.every((client) => client.done) && this.#deployment?.done !== false;
    this.time.runUntil(this.time.now + livenessPhaseMs, isDone);
    // Framing several clients can trip the circuit breaker; the refused requests must be answered once it closes.
    if (this.#plan.mayFrame && this.counts["fact:breakerTripped"])
      this.time.runUntil(this.time.now + BREAKER_OPEN_MS + livenessPhaseMs, isDone);
    this.time.runUntil(this.time.now + REST_MS, () => false);
    for (const host of this.#hosts.values()) for (const [kind, times] of diskCounts(host)) this.#count(kind, times);
  }

  observation(): Observation {
    this.#witness.takeSnapshot();
    const replicas = [...this.#hosts.values()].filter(({ component }) => component === "state-replica");
    const stored = new Map(replicas.map(({ server, disk }) => [server, this.#cluster.changesOn(disk.records)]));
    return {
      operations: this.clients.flatMap((client) => client.history),
      decisions: this.#witness.decisions,
      versionRows: this.#witness.versionRows,
      releases: this.#witness.releases,
      rejections: this.#witness.rejections,
      closings: this.#witness.closings,
      truncations: this.#truncations.truncations,
      ...this.#watches.observed(this.#plan.shape.isPublic === true),
      accusations: this.#witness.accusations,
      snapshots: this.#witness.snapshots,
      lostDisks: this.#witness.lostDisks,
      stored,
      formerlyStored: this.#formerlyStored,
      ...(this.#hasSnapshots && { heldSnapshots: snapshotsOf(this.#plan.hasher, replicas) }),
      ...(this.#erasures && { erasures: this.#erasures.observed() }),
      ...(this.#deployment && { deployment: this.#deployment.record }),
      ...(this.#plan.shape.application === "board" && { indexRows: indexRowsOf(replicas, this.#plan.faultyReplicas) }),
      faultyReplicas: this.#plan.faultyReplicas,
      mayFrame: this.#plan.mayFrame ?? false,
      executionsAfterRejection: this.#quarantines.executionsAfterRejection,
      digestReply: (status, text) => this.#cluster.digestReplyBody(status, text),
      hasher: this.#plan.hasher,
    };
  }

  get #hasSnapshots(): boolean {
    return (this.#retention ?? this.#erasures) !== undefined || this.#plan.shape.joinsFromSnapshots === true;
  }

  #addHost(plan: SimulatedCluster["hosts"][number]): void {
    const dependencies = {
      now: () => this.time.now,
      later: (delay: number, run: () => void) => this.time.later(delay, run),
      send: (from: Host, effect: SendEffect) => this.#send(from, effect),
      perform: (from: Host, effect: HostEffect) => this.#perform(from, effect),
    };
    const host = new Host(plan, dependencies, this.#random.fork(plan.server));
    if (plan.component === "state-master")
      host.disk.onWrite = (record) => this.#truncations.wrote(plan.server, record as StateMasterRecord);
    this.#hosts.set(plan.server, host);
  }

  #startHost(host: Host): void {
    if (this.#failover.isStandby(host)) return;
    if (host.life > 0) this.#count("restarts");
    // If startup would read a corrupt record, the replica discards what follows and continues under a new identity.
    if (host.disk.isUnreadable) this.#count("disksGivenUp");
    if (host.disk.hasDamage) this.#witness.diskLost(host.server);
    const intruder = this.#intruderOf(host, host.life + 1);
    this.#intruders.enter(host.server, this.#isHealed && this.#isNoticed(intruder) ? undefined : intruder);
    // A master re-emits its decisions from its checkpoint on; those emitted before a crash are compared too.
    if (host.component === "state-master") this.#witness.masterStarted(`${host.server}/${host.life + 1}`);
    host.start(this.#failover.firstInputs(host));
    if (host.component === "state-master") this.#databases.started(host.server);
  }

  #intruderOf(host: Host, life: number): Adversary | undefined {
    const { server, component } = host;
    return this.#intruders.compose(this.#plan.behavioursOf(server, life), this.#plan.changing ?? false, {
      ...this.#cluster.toolsOf(`${server}/${life}`),
      send: (to, receiver, message) => this.#transmit(server, component, to, receiver, message),
      die: () => this.time.later(0, () => this.#end(server)),
      later: (delayMs, run) =>
        this.time.later(delayMs, () => {
          if (host.running && host.life === life) run();
        }),
    });
  }

  get compositions(): FaultCounts {
    return this.#intruders.compositions;
  }

  /** An execution server's process exits by itself. */
  #end(server: ServerName): void {
    const host = this.host(server);
    if (!host.running) return;
    host.crash("killed");
    this.#manager.executionServerDied(server);
  }

  #isNoticed(adversary: Adversary | undefined): boolean {
    return adversary?.id.split("+").some((id) => this.#plan.noticed.has(id)) ?? false;
  }

  #send(from: Host, effect: SendEffect): void {
    for (const message of this.#intruders.bend(from.server, effect.to, effect.message)) {
      if (message.kind === "gap") this.#count("gapReports");
      else if (message.kind === "damage") this.#manager.countDamage(from.server, message.events);
      else if (message.kind === "snapshotBytes") this.#count("snapshotRangesSent");
      this.#transmit(from.server, from.component, effect.to, effect.component, message);
    }
  }

  #transmit(from: ServerName, component: Component, to: ServerName, receiver: Component, message: AnyMessage): void {
    // Real links close on a message that the table forbids; here only the message is dropped.
    if (!MAY_SEND[receiver]?.[component]?.includes(message.kind)) {
      this.#count("refusedByLinks");
      return;
    }
    this.#witness.sent(from, message);
    if (this.#network.loses(message.kind)) return;
    const arrive = (): void => {
      if (to === MANAGER) {
        this.#retention?.receive(message);
        this.#erasures?.receive(message);
        if (from === this.#failover.primary) this.#deployment?.receive(message);
        if (from === this.#failover.primary || component !== "traffic-regulator") this.#manager.receive(message);
      } else {
        for (const heard of this.#intruders.observe(to, from, message))
          this.#deliver(to, { kind: "message", from: { component, server: from }, message: heard });
      }
    };
    const queues = receiver === "state-replica" ? this.#queues : undefined;
    const pass = queues ? () => queues.pass(`${from}>${to}`, () => this.host(to).running, arrive) : arrive;
    for (const at of this.#network.arrivals(from, to, this.time.now)) this.time.at(at, pass);
  }

  #deliver(to: ServerName, input: { readonly kind: string } & Record<string, unknown>): void {
    this.#hosts.get(to)?.deliver(input);
  }

  #perform(from: Host, effect: HostEffect): void {
    const life = from.life;
    const reply = (delay: number, input: { readonly kind: string } & Record<string, unknown>): void => {
      this.time.later(delay, () => {
        if (from.life === life) from.deliver(input);
      });
    };
    switch (effect.kind) {
      case "execute": {
        const execute = effect as ExecuteEffect;
        this.#quarantines.executed(execute.requestId, this.time.now);
        if (!execute.disposable) this.#watches.learning.inSharedWorker.add(execute.requestId);
        const { server } = from;
        const startMs = execute.disposable ? (this.#plan.disposableStartMs ?? 0) : 0;
        reply(
          durationOfExecution(this.#plan, this.time.now, this.#random) + startMs,
          runExecution(execute, this.#intruders.of(server), this.#intruders.lootOf(server)),
        );
        return;
      }
      case "test": {
        const test = effect as AcceptanceTestEffect;
        const verdict = runTest(test, from.server, this.#plan);
        const extraMs = verdict.kind === "fail" ? (this.#plan.failingTestMs ?? 0) : 0;
        reply(this.#random.between(0.05, 1) + extraMs, { kind: "tested", test: test.test, verdict });
        return;
      }
      case "derive":
        reply(this.#plan.shape.deriveMs ?? this.#random.between(0.05, 1), runDerive(effect as DeriveEffect));
        return;
      case "lookAt": {
        const probe = effect as CpuProbeEffect;
        const probed = probeCpu(this.#plan, this.time.now, this.host(probe.server), probe);
        if (probed) reply(CPU_PROBE_MS, probed);
        return;
      }
      case "publish":
        this.#watches.published((effect as unknown as { readonly fact: PublishedFact }).fact);
        return;
      case "respond":
        this.#deployment?.responded(effect as unknown as RespondEffect);
        this.#exchanges.respond(effect as unknown as RespondEffect);
        return;
      case "passedOver":
        this.#failover.passedOver(from, effect as unknown as { readonly server: ServerName });
        return;
      case "apply": {
        const applied = effect as unknown as ApplyEffect;
        this.#witness.applied(`${from.server}/${life}`, applied);
        this.#databases.apply(from.server, applied);
        this.#batches.note(applied.slot, applied.decisions);
        for (const decision of applied.decisions) {
          this.#failover.noteDecision(decision);
          this.#holders.note(decision);
        }
        return;
      }
      case "cutJournal":
        this.#count("journalCuts");
        from.disk.allowCut((effect as Extract<StateMasterEffect, { kind: "cutJournal" }>).before);
        return;
      case "lookupSlots":
        this.#databases.lookUp(from.server, effect as Extract<StateMasterEffect, { kind: "lookupSlots" }>);
    }
  }

  #replace(server: ServerName, afterMs: number, started: (incarnation: string) => void): void {
    const host = this.host(server);
    if (host.running) host.crash("killed");
    const { life } = host;
    this.time.later(afterMs, () => {
      if (host.running || host.life !== life) return;
      this.#startHost(host);
      started(`${server}/${host.life}`);
    });
  }

  #count(kind: string, times = 1): void {
    if (times > 0) this.counts[kind] = (this.counts[kind] ?? 0) + times;
  }
}
