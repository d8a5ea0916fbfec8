/**
 * A regulator that is not the primary: it keeps a copy of the primary's logs and waits for its turn (ADR 0026). What it may do is decided
 * by `decideSuccession`; here are the messages, the clock, and the clients' address, which tells whether the primary is out of the way.
 */
import { setTimeout as sleep } from "node:timers/promises";
import {
  decideSuccession,
  LogCopy,
  type RegulatedApplication,
  type Succession,
  type TrafficRegulator,
} from "@redoubt/protocol";
import type { AnyMessage, ControlMessage, Epoch, ServerName } from "@redoubt/shared";
import type { HealthPart, ServerProcess } from "../runtime/server-process.ts";
import type { ClientDoor } from "./client-listener.ts";
import { CopiedLogs, type CopiedState } from "./copied-logs.ts";

const LOOK_MS = 100;
/** Signs of life come four times a second. A primary that was only slow keeps the clients' address, so nothing is lost by looking. */
const SILENT_MS = 1_000;
const ASK_AGAIN_MS = 500;
/** A primary that announced its stop is gone within this time, or is killed. */
const HANDOVER_MS = 5_000;

export interface BackupParts {
  readonly server: ServerProcess;
  readonly door: Pick<ClientDoor, "isOpen" | "tryOpen" | "close">;
  /** A core that has taken in nothing yet. */
  readonly createCore: () => TrafficRegulator;
}

export interface Turn {
  /** The lease that ends with the own one; undefined: the own one is the newest. */
  readonly replaces: Epoch | undefined;
  /** Core and journal that know what another primary knew; undefined: none has told this process anything. */
  readonly copy: CopiedLogs | undefined;
}

export class RegulatorBackup {
  readonly #parts: BackupParts;
  readonly #copy = new LogCopy();
  #logs: CopiedLogs | undefined;
  /** A new copy is being begun: nothing else is taken in until it is on the disk. */
  #isBeginning = false;
  #lease: { readonly server: ServerName; readonly epoch: Epoch } | undefined;
  #heardAt = Number.NEGATIVE_INFINITY;
  /** When the masters first said who holds the lease. */
  #leaseAt = Number.POSITIVE_INFINITY;
  #isGone = false;
  #askedAt = Number.NEGATIVE_INFINITY;
  #askedMastersAt = Number.NEGATIVE_INFINITY;
  #isLooking = false;
  #handoverEndsAt = Number.NEGATIVE_INFINITY;
  #timer: NodeJS.Timeout | undefined;
  #onTurn: ((turn: Turn) => void) | undefined;

  constructor(parts: BackupParts) {
    this.#parts = parts;
    parts.server.onStop(async () => this.#stop());
  }

  /** Resolves when this regulator has the clients' address and is to lead. */
  awaitTurn(): Promise<Turn> {
    return new Promise((resolve, reject) => {
      this.#onTurn = resolve;
      this.#timer = setInterval(() => void this.#look().catch(reject), LOOK_MS);
      this.#ask();
    });
  }

  onControl({ server: from }: { readonly server: ServerName }, message: ControlMessage): void {
    if (message.kind !== "logState" && message.kind !== "logRecords") return;
    this.#heardAt = performance.now();
    this.#isGone = false;
    this.#lease = { server: from, epoch: message.epoch };
    if (message.kind === "logRecords" && message.isLeaving && !this.#isHandover && this.#copied === message.epoch)
      this.#handoverEndsAt = performance.now() + HANDOVER_MS;
    if (this.#isBeginning) return;
    const logs = this.#copy.take(message);
    if (logs?.kind === "state") void this.#begin({ ...logs, epoch: message.epoch });
    else {
      if (logs && logs.records.length > 0) this.#logs?.take(logs.records);
      this.#ask();
    }
  }

  async #begin(state: CopiedState): Promise<void> {
    const { server, createCore } = this.#parts;
    this.#isBeginning = true;
    try {
      await this.#logs?.journal.close();
      this.#logs = await CopiedLogs.begin(server, createCore(), state);
      server.log.info({ epoch: state.epoch }, "the primary's logs are copied");
    } catch (error) {
      server.log.error(
        { error: error instanceof Error ? error.message : error },
        "the primary's logs cannot be copied",
      );
      this.#logs = undefined;
      this.#copy.clear();
    }
    this.#isBeginning = false;
    server.healthChanged();
    this.#ask();
  }

  /** Of the lease whose logs are here. */
  get #copied(): Epoch | undefined {
    return this.#isBeginning ? undefined : this.#copy.epoch;
  }

  onMessage(_from: unknown, message: AnyMessage): void {
    if (message.kind !== "primaryIs") return;
    this.#lease = { server: message.server, epoch: message.epoch };
    this.#leaseAt = Math.min(this.#leaseAt, performance.now());
  }

  onPeerGone(server: ServerName): void {
    if (server !== this.#lease?.server) return;
    this.#isGone = true;
    void this.#look();
  }

  /** Another version of the application: records may speak of it, so the copy begins anew. */
  loaded(_application: RegulatedApplication): void {
    this.#copy.clear();
    this.#ask();
  }

  get applicationVersion(): string | undefined {
    return this.#logs?.core.applicationVersion;
  }

  get health(): Pick<HealthPart, "ready" | "role" | "counters"> {
    const { core } = this.#logs ?? {};
    const counters = { epoch: 0, configurationVersion: core?.configurationVersion ?? 0, ...core?.logs };
    return { ready: this.#copied !== undefined, role: "backup", counters };
  }

  /** Only a primary answers. */
  #ask(): void {
    this.#askedAt = performance.now();
    const { server } = this.#parts;
    for (const peer of server.peers)
      if (peer.component === "traffic-regulator" && peer.server !== server.environment.server)
        server.send(peer.server, this.#copy.question);
  }

  get #isHandover(): boolean {
    return performance.now() < this.#handoverEndsAt;
  }

  get #succession(): Succession {
    const { server, door } = this.#parts;
    const now = performance.now();
    const silentMs = now - (this.#heardAt > 0 ? this.#heardAt : this.#leaseAt);
    return decideSuccession({
      self: server.environment.server,
      regulators: server.peers.filter(({ component }) => component === "traffic-regulator").map((peer) => peer.server),
      lease: this.#lease,
      copied: this.#copied,
      isPrimaryHeard: !this.#isGone && now - this.#heardAt < SILENT_MS,
      silentMs,
      hasDoor: door.isOpen,
    });
  }

  async #look(): Promise<void> {
    if (this.#isLooking || this.#isBeginning || !this.#onTurn) return;
    this.#isLooking = true;
    try {
      const now = performance.now();
      if (now - Math.max(this.#askedAt, this.#heardAt) >= ASK_AGAIN_MS) this.#ask();
      this.#askMasters(now);
      const { door } = this.#parts;
      // Connections are refused between the primary's close and this open, so there is hardly a pause between tries.
      while (this.#isHandover && !this.#isGone && !door.isOpen && !(await door.tryOpen())) await sleep(1);
      if (this.#succession.kind === "takeDoor") await door.tryOpen();
      const decided = this.#succession;
      if (decided.kind === "wait" && door.isOpen && !this.#isHandover) await door.close();
      else if (decided.kind === "lead") this.#lead(decided);
    } finally {
      this.#isLooking = false;
    }
  }

  /** While no primary answers: somebody may have the lease whom nobody here has heard of. */
  #askMasters(now: number): void {
    if (now - this.#heardAt < SILENT_MS || now - this.#askedMastersAt < ASK_AGAIN_MS) return;
    this.#askedMastersAt = now;
    const { server } = this.#parts;
    for (const peer of server.peers)
      if (peer.component === "state-master") server.send(peer.server, { kind: "askPrimary" });
  }

  #lead({ logs, replaces }: Extract<Succession, { kind: "lead" }>): void {
    const onTurn = this.#onTurn;
    this.#stop();
    this.#parts.server.log.info({ logs, replaces, lag: this.#copy.lag }, "takes the place of the primary");
    onTurn?.({ replaces, copy: this.#logs });
  }

  #stop(): void {
    clearInterval(this.#timer);
    this.#onTurn = undefined;
    this.#handoverEndsAt = Number.NEGATIVE_INFINITY;
  }
}
