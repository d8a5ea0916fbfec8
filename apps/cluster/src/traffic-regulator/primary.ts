/** The primary regulator: runs the core on its journal (L1, L2 and L3) and replicates that journal to the standbys. */
import {
  type AdmitRequest,
  problemResponse,
  type RegulatedApplication,
  type SendEffect,
  type TrafficRegulator,
  type TrafficRegulatorEffect,
  type TrafficRegulatorInput,
} from "@redoubt/protocol";
import type { ControlMessage, ToTrafficRegulator } from "@redoubt/shared";
import type { Journal } from "../adapters/journal/index.ts";
import { Driver, type OwnEffect } from "../runtime/driver.ts";
import { recordCodec } from "../runtime/record-codec.ts";
import type { HealthPart, ServerProcess, ServerProcessHandlers } from "../runtime/server-process.ts";
import { journalCounters, openServerJournal } from "../server-base/component.ts";
import type { Takeover } from "./standby.ts";
import { checkpointOptions, migrateCheckpoints } from "./checkpoint-options.ts";
import { LogUpkeep } from "./log-upkeep.ts";
import type { ClientListener } from "./client-listener.ts";
import { step } from "./copied-logs.ts";
import type { LookUpRequest } from "./http/client-api.ts";
import { LogServer } from "./log-server.ts";
import { OutboxLink } from "./outbox-link.ts";
import type { OwnStatus } from "./regulator-peers.ts";
import { HOP_READER, HopReader, type ReadHops } from "./tracing/hop-reader.ts";

/** Exit code after losing the lease. The node agent restarts the process as a standby. */
const PASSED_OVER = 0;

type RegulatorDriver = Driver<TrafficRegulatorInput, TrafficRegulatorEffect>;

export interface PrimaryParts {
  readonly server: ServerProcess;
  readonly listener: ClientListener;
  readonly createCore: () => TrafficRegulator;
  /** Names of the effects that an operation may emit. */
  readonly effectsOf: (operation: string) => readonly string[];
  readonly onReady: () => void;
  /** Set when a standby takes over. */
  readonly takeover: Takeover | undefined;
}

/** True if the configuration lists other regulators. */
export const hasOthers = ({ environment, peers, storedDirectory }: ServerProcess): boolean =>
  (peers.length > 0 ? peers : (storedDirectory?.peers ?? [])).some(
    ({ component, server }) => component === "traffic-regulator" && server !== environment.server,
  );

export class PrimaryRegulator {
  readonly #server: ServerProcess;
  readonly #core: TrafficRegulator;
  readonly #journal: Journal;
  readonly #driver: RegulatorDriver;
  readonly #logs: LogServer;
  readonly #outbox: OutboxLink;
  readonly #upkeep: LogUpkeep;
  readonly #listener: ClientListener;
  /** Both change at the first traced request, so that messages cost nothing more while tracing is off. */
  #hops: HopReader | undefined;
  #send = (effect: SendEffect): void => this.#server.deliver(effect);

  private constructor(
    { server, listener, takeover, effectsOf, onReady }: PrimaryParts,
    core: TrafficRegulator,
    journal: Journal,
  ) {
    this.#server = server;
    this.#core = core;
    this.#journal = journal;
    this.#listener = listener;
    this.#logs = new LogServer(server, core);
    this.#outbox = new OutboxLink(server, core, effectsOf);
    this.#upkeep = new LogUpkeep(core, journal, server.log);
    const reportReadiness = readinessReporter(core, server);
    this.#driver = new Driver({
      core,
      journal,
      codec: { ...recordCodec, encode: (record) => this.#encode(record) },
      send: (effect) => this.#send(effect),
      onPressure: (isHigh) => server.holdBack(isHigh),
      onStepped: () => {
        this.#logs.stepped();
        if (reportReadiness()) onReady();
      },
      checkpoints: checkpointOptions(server, this.#upkeep),
      isCurrent: takeover?.copy !== undefined,
      perform: (effect) => this.#perform(effect),
    });
  }

  static async start(parts: PrimaryParts): Promise<PrimaryRegulator> {
    const { server, takeover, createCore } = parts;
    const { copy, replaces } = takeover ?? {};
    const core = copy?.core ?? createCore();
    const journal = copy?.journal ?? (await openServerJournal(server, { mayBeCut: true }));
    if (!copy) await migrateCheckpoints(journal);
    const primary = new PrimaryRegulator(parts, core, journal);
    server.onStop(() => primary.#driver.stop());
    if (replaces !== undefined) step(core, { kind: "succeed", epoch: replaces, records: copy ? journal.records : 0 });
    server.log.info(await primary.#driver.start(), "journal replayed");
    return primary;
  }

  /** True when a standby is ready to take over, and has been notified. */
  announceLeaving(): boolean {
    return this.#core.ready && hasOthers(this.#server) && this.#logs.announceLeaving();
  }

  get status(): OwnStatus {
    const { epoch, applicationVersion } = this.#core;
    return { role: epoch > 0 ? "primary" : "claiming", epoch, applicationVersion };
  }

  get applicationVersion(): string {
    return this.#core.applicationVersion;
  }

  readonly onMessage: ServerProcessHandlers["onMessage"] = (from, message) =>
    this.#driver.input({ kind: "message", from, message: message as ToTrafficRegulator });

  onControl({ server }: Parameters<ServerProcessHandlers["onMessage"]>[0], message: ControlMessage): void {
    if (message.kind === "processor") this.#driver.input({ ...message, kind: "looked" });
    else if (message.kind === "followLogs") this.#logs.ask(server, message);
    else if (message.kind === "systemRequest") this.#outbox.admit(message, this, this.#listener);
  }

  loaded(application: RegulatedApplication): void {
    this.#driver.input({ kind: "loaded", application });
  }

  admit(request: AdmitRequest): void {
    // A request that cannot be journalled is neither started (docs/internals/protocol.md §3) nor queued in memory.
    if (this.#journal.shortage)
      this.#perform({
        kind: "respond",
        exchange: request.exchange,
        ...problemResponse("not-ready", { retryAfterSeconds: 1 }),
      });
    else this.#driver.input({ kind: "admit", ...request });
  }

  lookUp(request: LookUpRequest & Pick<AdmitRequest, "endUser">): void {
    this.#driver.input({ kind: "lookUp", ...request });
  }

  abandon(exchange: string): void {
    this.#driver.input({ kind: "abandoned", exchange });
  }

  clientOf(credentialDigest: string): string | undefined {
    return this.#core.clientOf(credentialDigest);
  }

  readonly readHops: ReadHops = (requestId, take) => {
    if (!this.#hops) {
      const hops = new HopReader(this.#core, (message) => this.onMessage(HOP_READER, message));
      this.#hops = hops;
      this.#send = (effect) => void (hops.take(effect) || this.#server.deliver(effect));
    }
    this.#hops.read(requestId, take);
  };

  isReady(): boolean {
    return this.#core.ready && !this.#core.isBelowQuorum && !this.#journal.shortage;
  }

  get health(): Pick<HealthPart, "ready" | "role" | "counters" | "operations"> {
    return {
      ready: this.#core.ready,
      role: this.#core.epoch > 0 ? "primary" : "backup",
      operations: {
        load: this.#core.load,
        neededReplicas: this.#core.neededReplicas,
        holds: this.#core.holdPressures,
        conflicts: this.#core.conflicts,
        passwords: this.#listener.passwordLoad,
        ...this.#listener.operations.report(performance.now()),
      },
      counters: {
        steps: this.#driver.steps,
        clockMs: Date.now(),
        erasures: this.#upkeep.lastErasure,
        epoch: this.#core.epoch,
        configurationVersion: this.#core.configurationVersion,
        belowQuorum: Number(this.#core.isBelowQuorum),
        stalledMs: this.#core.stalledMs,
        ...this.#core.logs,
        clientReplies: this.#core.clientReplies,
        ...this.#core.requestTotals,
        ...journalCounters(this.#journal),
        firstRecord: this.#journal.statistics.firstRecord,
        ...this.#logs.lags,
        ...this.#outbox.counters,
        ...this.#listener.responses.totals,
      },
    };
  }

  #perform(effect: OwnEffect<TrafficRegulatorEffect>): void {
    if (this.#outbox.perform(effect)) return;
    if (effect.kind === "respond") this.#listener.respond(effect.exchange, effect);
    else if (effect.kind === "lookAt") askAgents(this.#server, effect);
    else if (effect.kind === "passedOver") this.#passedOver(effect);
    else this.#server.log.debug({ fact: effect.fact }, "fact");
  }

  #encode(record: unknown): Uint8Array {
    const bytes = recordCodec.encode(record);
    this.#logs.appended(bytes);
    return bytes;
  }

  /** Another regulator holds the lease. If no other one is configured, as after a removal, this one takes over. */
  #passedOver({ server: holder, epoch }: Extract<TrafficRegulatorEffect, { kind: "passedOver" }>): void {
    const server = this.#server;
    server.log.warn({ holder, epoch }, "another regulator holds the lease");
    if (!hasOthers(server)) this.#driver.input({ kind: "succeed", epoch, records: 0 });
    else void server.stop().finally(() => process.exit(PASSED_OVER));
  }
}

/** Only the agent that runs the process answers. */
function askAgents(server: ServerProcess, process: { readonly server: string; readonly incarnation: string }): void {
  const { server: name, incarnation } = process;
  for (const peer of server.peers)
    if (peer.component === "node-agent") server.send(peer.server, { kind: "askProcessor", server: name, incarnation });
}

/** Reports changes of readiness at once; returns true when the core has just become ready. */
function readinessReporter(core: TrafficRegulator, server: ServerProcess): () => boolean {
  let wasReady = core.ready;
  return () => {
    if (core.ready === wasReady) return false;
    wasReady = !wasReady;
    server.healthChanged();
    return wasReady;
  };
}
