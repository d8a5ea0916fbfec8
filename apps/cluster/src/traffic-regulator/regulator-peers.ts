/**
 * A regulator's contact with the regulators on other hosts (ADR 0040): heartbeats, relaying, and the client listener
 * that every one of them keeps open. `RegulatorView` makes the decisions. It does nothing while all regulators share a host.
 */
import { setTimeout as pause } from "node:timers/promises";
import { type FailoverDecision, ObserverClock, REGULATOR_HEARTBEAT_MS, RegulatorView } from "@redoubt/protocol";
import type { ControlMessage, Epoch, PeerAddress, RegulatorStatusMessage, ServerName } from "@redoubt/shared";
import { isLoopback } from "../adapters/link/index.ts";
import type { ServerProcess } from "../runtime/server-process.ts";
import type { ClientListener } from "./client-listener.ts";
import { RelayClient, RelayServer } from "./relay.ts";

const ONE_HOST_POLL_MS = 1_000;
/** Time for the first heartbeats to be answered, during which a primary does not count as cut off. */
const FIRST_CONTACT_MS = 3_000;
/** A stopping primary waits for the requests that standbys sent before they had its notice, and then for their replies. */
const LEAVING_MS = { notice: 100, finish: 600, poll: 10 } as const;

/** This regulator's own state. */
export type OwnStatus = Pick<RegulatorStatusMessage, "epoch" | "applicationVersion"> & {
  readonly role: "backup" | "claiming" | "primary";
};

export interface PeersParts {
  readonly server: Pick<ServerProcess, "peers" | "send" | "log" | "regularly"> & {
    readonly environment: Pick<ServerProcess["environment"], "server">;
  };
  readonly listener: ClientListener;
  readonly status: () => OwnStatus;
}

/** Unlike `performance.now()`, it does not start again with each process, so answers to an earlier one are recognised. */
const monotonicMs = (): number => Number(process.hrtime.bigint() / 1_000_000n);

export class RegulatorPeers {
  readonly #parts: PeersParts;
  readonly #clock = new ObserverClock(REGULATOR_HEARTBEAT_MS);
  readonly #view: RegulatorView;
  readonly #client: RelayClient;
  readonly #relayed: RelayServer;
  #peers: readonly PeerAddress[] = [];
  #isAcrossHosts = false;
  /** When the regulators last began to be on different hosts. */
  #acrossHostsSince: number | undefined;
  #isOpening = false;
  #stage: "running" | "draining" | "leaving" | "resigned" = "running";
  /** Of the last primary that announced its stop. */
  #leavingEpoch: Epoch = 0;
  #primaryVersion: string | undefined;

  constructor(parts: PeersParts) {
    const { server, listener } = parts;
    this.#parts = parts;
    this.#view = new RegulatorView(server.environment.server, this.#clock.beat(monotonicMs()));
    const send: ServerProcess["send"] = (to, message) => server.send(to, message);
    this.#client = new RelayClient(send, (exchange, answer) => listener.respond(exchange, answer));
    this.#relayed = new RelayServer(send, listener);
    listener.useRelay(this.#client, this.#relayed);
  }

  /** To be called once the links are open. */
  start(): void {
    this.beat();
    this.#parts.server.regularly(
      () => this.beat(),
      () => (this.isAcrossHosts ? REGULATOR_HEARTBEAT_MS : ONE_HOST_POLL_MS),
    );
  }

  get isAcrossHosts(): boolean {
    const { peers } = this.#parts.server;
    if (peers === this.#peers) return this.#isAcrossHosts;
    this.#peers = peers;
    const regulators = peers.filter(({ component }) => component === "traffic-regulator");
    this.#view.regulators = regulators.map(({ server }) => server);
    this.#view.masters = peers.filter(({ component }) => component === "state-master").map(({ server }) => server);
    const wasAcrossHosts = this.#isAcrossHosts;
    this.#isAcrossHosts = new Set(regulators.map(({ address }) => (isLoopback(address) ? "" : address))).size > 1;
    if (this.#isAcrossHosts && !wasAcrossHosts) this.#acrossHostsSince = this.#now;
    return this.#isAcrossHosts;
  }

  /** The application version of the last primary that was heard. A standby's own copy of the logs may be incomplete. */
  get primaryVersion(): string | undefined {
    return this.#primaryVersion;
  }

  get newestEpoch(): Epoch {
    return this.#view.newestEpoch;
  }

  decide(copied: Epoch | undefined): FailoverDecision {
    return this.#view.decide(copied, this.#now);
  }

  takeLease(server: ServerName, epoch: Epoch): void {
    this.#view.takeLease(server, epoch, this.#now);
  }

  /** False if the message is not one of those between hosts. */
  take(from: ServerName, message: ControlMessage): boolean {
    if (message.kind === "relayReply") this.#client.take(message);
    else if (message.kind === "relayRequest")
      this.#relayed.take(from, message, this.#stage !== "resigned" && this.#parts.status().role === "primary");
    else if (message.kind === "regulatorSilence") this.#view.takeSilence(from, message, this.#now);
    else if (message.kind === "regulatorStatus") {
      this.#view.takeStatus(from, message, this.#now);
      this.#followPrimary();
    } else return false;
    return true;
  }

  connectionClosed(server: ServerName): void {
    if (!this.#view.regulators.includes(server)) return;
    this.#view.connectionClosed(server);
    this.#followPrimary();
  }

  /** Sends the heartbeats. Also called early, when the role or the readiness has changed. */
  beat(): void {
    const { server, listener } = this.#parts;
    const now = this.#clock.beat(monotonicMs());
    const { role, epoch, applicationVersion } = this.#parts.status();
    const isPrimary = role === "primary";
    const hasHadContact = this.isAcrossHosts && now - (this.#acrossHostsSince ?? now) > FIRST_CONTACT_MS;
    this.#suspend(isPrimary && hasHadContact && !this.#view.mayServe(epoch, now));
    this.#followPrimary();
    // The port may be held by another regulator of this host, which then relays.
    if (this.isAcrossHosts || (isPrimary && this.#acrossHostsSince !== undefined)) void this.#openListener();
    if (!this.isAcrossHosts) return;
    const hasResigned = this.#stage === "resigned";
    const probe = { kind: "regulatorProbe", askedAt: now, epoch: isPrimary ? epoch : 0, hasResigned } as const;
    for (const master of this.#view.masters) server.send(master, probe);
    const status: RegulatorStatusMessage = {
      kind: "regulatorStatus",
      role: isPrimary && (hasResigned || this.#stage === "leaving") ? "leaving" : role,
      epoch,
      reachesMasters: this.#view.reachesMasters(now),
      isReady: isPrimary && listener.isReady(),
      applicationVersion,
    };
    for (const other of this.#view.regulators) if (other !== server.environment.server) server.send(other, status);
  }

  /** A planned stop: finishes the requests in progress, and as the primary lets a standby take over without a timeout. */
  async leave(): Promise<void> {
    const { listener } = this.#parts;
    this.#stage = "draining";
    await listener.drain();
    if (this.#parts.status().role === "primary") {
      this.#stage = "leaving";
      this.beat();
      await pause(LEAVING_MS.notice);
      for (let waited = 0; !this.#relayed.isIdle && waited < LEAVING_MS.finish; waited += LEAVING_MS.poll)
        await pause(LEAVING_MS.poll);
      this.#stage = "resigned";
      this.beat();
    }
    await listener.close();
  }

  get #now(): number {
    return this.#clock.at(monotonicMs());
  }

  #followPrimary(): void {
    const { listener, status } = this.#parts;
    const primary = status().role === "primary" ? undefined : this.#view.primary(this.#now);
    if (primary?.role === "leaving" && primary.epoch > this.#leavingEpoch) {
      this.#leavingEpoch = primary.epoch;
      listener.hold();
    }
    this.#primaryVersion = primary?.applicationVersion ?? this.#primaryVersion;
    this.#client.follow(primary);
    listener.flushIfReady();
  }

  #suspend(isSuspended: boolean): void {
    const { listener, server } = this.#parts;
    if (listener.isSuspended === isSuspended) return;
    listener.isSuspended = isSuspended;
    if (isSuspended) server.log.warn("cut off from the cluster or replaced; refusing requests");
    else server.log.info("back in contact and still the primary; serving requests");
  }

  async #openListener(): Promise<void> {
    const { listener } = this.#parts;
    if (listener.isOpen || this.#isOpening || this.#stage !== "running") return;
    this.#isOpening = true;
    await listener.openIfFree();
    this.#isOpening = false;
  }
}
