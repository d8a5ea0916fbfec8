/**
 * A standby regulator: it replicates the primary's logs and takes over on failover (ADR 0026). `decideFailover` makes the decisions.
 * This file supplies messages and timers, and binds the client address, which succeeds only once the primary has released it.
 * Across hosts that address is no lock, and `RegulatorPeers` decides instead (ADR 0040).
 */
import { setTimeout as pause } from "node:timers/promises";
import {
  decideFailover,
  LogCopy,
  type RegulatedApplication,
  type FailoverDecision,
  type TrafficRegulator,
} from "@redoubt/protocol";
import type { AnyMessage, ControlMessage, Epoch, ServerName } from "@redoubt/shared";
import type { HealthPart, ServerProcess } from "../runtime/server-process.ts";
import type { ClientListener } from "./client-listener.ts";
import { CopiedLogs, type CopiedState } from "./copied-logs.ts";
import type { OwnStatus, RegulatorPeers } from "./regulator-peers.ts";

const POLL_MS = 100;
/** Heartbeats come four times a second. A primary that is only slow still holds the client address, so trying to bind it is harmless. */
const SILENT_MS = 1_000;
const ASK_AGAIN_MS = 500;
/** A primary that announced its stop is gone within this time, or is killed. */
const HANDOVER_MS = 5_000;

export interface StandbyParts {
  readonly server: ServerProcess;
  readonly listener: Pick<ClientListener, "isOpen" | "tryOpen" | "close">;
  readonly peers: Pick<RegulatorPeers, "isAcrossHosts" | "newestEpoch" | "decide">;
  /** Returns an empty core. */
  readonly createCore: () => TrafficRegulator;
}

export interface Takeover {
  /** The lease that this regulator replaces; undefined if its own is the newest. */
  readonly replaces: Epoch | undefined;
  /** The core and journal replicated from the former primary; undefined if nothing was received. */
  readonly copy: CopiedLogs | undefined;
}

export class RegulatorStandby {
  readonly #parts: StandbyParts;
  readonly #copy = new LogCopy();
  #logs: CopiedLogs | undefined;
  /** A snapshot is being installed; no records are applied until it is on disk. */
  #isBeginning = false;
  #lease: { readonly server: ServerName; readonly epoch: Epoch } | undefined;
  #heardAt = Number.NEGATIVE_INFINITY;
  /** When the masters first reported who holds the lease. */
  #leaseAt = Number.POSITIVE_INFINITY;
  #isGone = false;
  #askedAt = Number.NEGATIVE_INFINITY;
  #askedMastersAt = Number.NEGATIVE_INFINITY;
  #isPolling = false;
  #handoverEndsAt = Number.NEGATIVE_INFINITY;
  #timer: NodeJS.Timeout | undefined;
  #onTakeover: ((takeover: Takeover) => void) | undefined;

  constructor(parts: StandbyParts) {
    this.#parts = parts;
    parts.server.onStop(async () => this.#stop());
  }

  /** Resolves when this regulator has bound the client address and should become the primary. */
  awaitTakeover(): Promise<Takeover> {
    return new Promise((resolve, reject) => {
      this.#onTakeover = resolve;
      this.#timer = setInterval(() => void this.#poll().catch(reject), POLL_MS);
      this.#ask();
    });
  }

  onControl({ server: from }: { readonly server: ServerName }, message: ControlMessage): void {
    if (message.kind !== "logState" && message.kind !== "logRecords") return;
    const { peers } = this.#parts;
    // A replaced primary may not know it yet.
    if (peers.isAcrossHosts && message.epoch < peers.newestEpoch) return;
    this.#heardAt = performance.now();
    this.#isGone = false;
    this.#lease = { server: from, epoch: message.epoch };
    if (message.kind === "logRecords" && message.isLeaving && !this.#isHandover && this.#copied === message.epoch)
      this.#handoverEndsAt = performance.now() + HANDOVER_MS;
    if (this.#isBeginning) return;
    const logs = this.#copy.take(message);
    if (logs?.kind === "state") void this.#begin({ ...logs, epoch: message.epoch });
    else {
      if (logs) this.#logs?.take(logs.records);
      this.#ask();
    }
  }

  async #begin(state: CopiedState): Promise<void> {
    const { server, createCore } = this.#parts;
    this.#isBeginning = true;
    try {
      await this.#logs?.journal.close();
      this.#logs = await CopiedLogs.begin(server, createCore(), state);
      server.log.info({ epoch: state.epoch }, "copied the primary's logs");
    } catch (error) {
      server.log.error({ error: error instanceof Error ? error.message : error }, "cannot copy the primary's logs");
      this.#logs = undefined;
      this.#copy.clear();
    }
    this.#isBeginning = false;
    server.healthChanged();
    this.#ask();
  }

  /** The epoch of the primary whose logs have been copied. */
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
    void this.#poll();
  }

  /** Records may refer to the new application version, so replication restarts from a snapshot. */
  loaded(_application: RegulatedApplication): void {
    this.#copy.clear();
    this.#ask();
  }

  get status(): OwnStatus {
    return { role: "backup", epoch: this.#copied ?? 0 };
  }

  clientOf(credentialDigest: string): string | undefined {
    return this.#logs?.core.clientOf(credentialDigest);
  }

  get applicationVersion(): string | undefined {
    return this.#logs?.core.applicationVersion;
  }

  get health(): Pick<HealthPart, "ready" | "role" | "counters"> {
    const { core, upkeep } = this.#logs ?? {};
    const counters = {
      epoch: 0,
      erasures: upkeep?.lastErasure ?? 0,
      configurationVersion: core?.configurationVersion ?? 0,
      ...core?.logs,
    };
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

  get #succession(): FailoverDecision {
    const { server, listener } = this.#parts;
    const now = performance.now();
    const silentMs = now - (this.#heardAt > 0 ? this.#heardAt : this.#leaseAt);
    return decideFailover({
      self: server.environment.server,
      regulators: server.peers.filter(({ component }) => component === "traffic-regulator").map((peer) => peer.server),
      lease: this.#lease,
      copied: this.#copied,
      isPrimaryHeard: !this.#isGone && now - this.#heardAt < SILENT_MS,
      silentMs,
      hasListener: listener.isOpen,
    });
  }

  async #poll(): Promise<void> {
    if (this.#isPolling || this.#isBeginning || !this.#onTakeover) return;
    this.#isPolling = true;
    try {
      const now = performance.now();
      if (now - Math.max(this.#askedAt, this.#heardAt) >= ASK_AGAIN_MS) this.#ask();
      this.#askMasters(now);
      const { listener, peers } = this.#parts;
      if (peers.isAcrossHosts) {
        const decided = peers.decide(this.#copied);
        if (decided.kind === "lead") this.#lead(decided);
        return;
      }
      // Connections are refused between the primary's close and this open, so there is hardly a pause between tries.
      while (this.#isHandover && !this.#isGone && !listener.isOpen && !(await listener.tryOpen())) await pause(1);
      if (this.#succession.kind === "takeListener") await listener.tryOpen();
      const decided = this.#succession;
      if (decided.kind === "wait" && listener.isOpen && !this.#isHandover) await listener.close();
      else if (decided.kind === "lead") this.#lead(decided);
    } finally {
      this.#isPolling = false;
    }
  }

  /** While no primary answers, the lease may belong to a regulator that this one does not know. */
  #askMasters(now: number): void {
    if (now - this.#heardAt < SILENT_MS || now - this.#askedMastersAt < ASK_AGAIN_MS) return;
    this.#askedMastersAt = now;
    const { server } = this.#parts;
    for (const peer of server.peers)
      if (peer.component === "state-master") server.send(peer.server, { kind: "askPrimary" });
  }

  #lead({ logs, replaces }: Extract<FailoverDecision, { kind: "lead" }>): void {
    const onTakeover = this.#onTakeover;
    this.#stop();
    this.#parts.server.log.info({ logs, replaces, lag: this.#copy.lag }, "taking over as primary");
    onTakeover?.({ replaces, copy: this.#logs });
  }

  #stop(): void {
    clearInterval(this.#timer);
    this.#onTakeover = undefined;
    this.#handoverEndsAt = Number.NEGATIVE_INFINITY;
  }
}
