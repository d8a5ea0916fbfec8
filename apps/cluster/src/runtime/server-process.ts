/**
 * The base of every server process: its identity on the links, the directory of its peers, health reports to the
 * manager, and graceful shutdown. It transports messages, and the component interprets them.
 */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { SendEffect, Sender } from "@redoubt/protocol";
import {
  type AnyMessage,
  type ApplicationDirectory,
  type AttemptReport,
  type Component,
  type Confinement,
  type ControlMessage,
  type DirectoryMessage,
  isComponent,
  isControlKind,
  type LimitWarning,
  type PolicyReport,
  type OperationsReport,
  type PeerAddress,
  otherRevisionText,
  type ServerCondition,
  type ServerHealthMessage,
  type ServerName,
} from "@redoubt/shared";
import type { Logger } from "pino";
import { trustStamp } from "../adapters/certificates/trust.ts";
import { type LinkIdentity, type LinkServer, listenForLinks, PeerLinks, Revocations } from "../adapters/link/index.ts";
import { createLogger } from "../adapters/logging/index.ts";
import type { ServerEnvironment } from "../env.ts";
import { dataLayout, TLS_FILES } from "./data-layout.ts";
import { IDENTITY_POLL_MS, identityVersion, identityWritten } from "./identity-renewal.ts";
import { inStep } from "./in-step.ts";
import { isWildcard } from "./joining/addresses.ts";
import { ManagerFence } from "./manager-fence.ts";
import { reportPeriod } from "./report-period.ts";
import { decodeMessage, encodeMessage, type WireMessage } from "./wire.ts";

const VIOLATIONS_MAX = 64;
const VIOLATIONS_REPORT_DELAY_MS = 100;

export interface ServerProcessHandlers {
  readonly onMessage: (from: Sender, message: AnyMessage, frame?: Uint8Array) => void;
  readonly onControl?: (from: Sender, message: ControlMessage) => void;
  readonly onPeerConnected?: (server: ServerName, component: Component) => void;
  /** The peer's connection has closed: its process has exited, or it is reconnecting. */
  readonly onPeerGone?: (server: ServerName, component: Component) => void;
  readonly onOtherRevision?: (server: ServerName) => void;
}

export interface HealthPart {
  readonly ready: boolean;
  readonly role: string;
  readonly counters: Readonly<Record<string, number>>;
  readonly processes: readonly { readonly name: string; readonly pid: number }[];
  readonly confinement?: Confinement;
  readonly operations?: OperationsReport;
  readonly refusedWebhooks?: ServerHealthMessage["refusedWebhooks"];
  /** Reported once; the provider does not keep them. */
  readonly attempts?: readonly AttemptReport[];
  readonly limitWarnings?: readonly LimitWarning[];
  readonly policyReports?: readonly PolicyReport[];
  readonly applications?: readonly string[];
}

/** Reads the identity files that the node agent wrote for this server. */
export function readLinkIdentity(folder: string): LinkIdentity {
  const read = (file: string): string => readFileSync(join(folder, file), "utf8");
  return {
    certificatePem: read(TLS_FILES.certificate),
    privateKeyPem: read(TLS_FILES.privateKey),
    authorityPem: read(TLS_FILES.authority),
  };
}

export class ServerProcess {
  readonly environment: ServerEnvironment;
  readonly log: Logger;
  readonly layout: ReturnType<typeof dataLayout>;
  /** If set, it decides when and in which form each message is sent. */
  sendThrough: ((message: WireMessage, send: (message: WireMessage) => void) => void) | undefined;
  /** Identifies the authorities that the links use; see adapters/certificates/trust.ts. */
  trustStamp = 0;
  #links: PeerLinks | undefined;
  #listener: LinkServer | undefined;
  readonly #revocations = new Revocations();
  #lastSent: { readonly message: WireMessage; readonly frame: Uint8Array } | undefined;
  readonly #fence = new ManagerFence();
  #peers: readonly PeerAddress[] = [];
  readonly #serverListeners: { component: Component; names: string; listener: (names: ServerName[]) => void }[] = [];
  #applications: ApplicationDirectory | undefined;
  readonly #applicationListeners: ((applications: ApplicationDirectory) => void)[] = [];
  #violations: { at: number; peer: string; reason: string }[] = [];
  #violationsTimer: NodeJS.Timeout | undefined;
  #reportNow: (() => void) | undefined;
  #checkIdentity: (() => void) | undefined;
  #stopping: (() => Promise<void>)[] = [];
  readonly #heldBack = new Set<string>();
  #condition: ServerCondition | undefined;
  /** Protocol messages received, by the sender's component. */
  readonly #received = new Map<Component, number>();

  constructor(environment: ServerEnvironment) {
    this.environment = environment;
    this.log = createLogger({ name: environment.server, level: environment.logLevel });
    this.layout = dataLayout(environment.data);
  }

  get peers(): readonly PeerAddress[] {
    return this.#peers;
  }

  /** The manager will soon remove this server. */
  get isTemporary(): boolean {
    return this.peers.some(({ server, isTemporary }) => server === this.environment.server && isTemporary);
  }

  /** The primary configuration manager, as last announced. */
  get manager(): ServerName | undefined {
    return this.#fence.manager;
  }

  isConnected(peer: ServerName): boolean {
    return this.#links?.isConnected(peer) ?? false;
  }

  /** Opens the links. The directory comes from the file the agent keeps, then from the manager. */
  async open(handlers: ServerProcessHandlers): Promise<void> {
    const { cluster, node, server, address, port } = this.environment;
    await identityWritten(this.layout.tls(node, server));
    const version = identityVersion(this.layout.tls(node, server));
    const identity = readLinkIdentity(this.layout.tls(node, server));
    this.trustStamp = trustStamp(identity);
    this.#links = new PeerLinks({
      clusterName: cluster,
      identity,
      ...(!isWildcard(address) && { localAddress: address }),
      revocations: this.#revocations,
      onViolation: (peer, reason) => this.#violation(peer?.server ?? "unknown", reason),
      onPeerConnected: (peer) => {
        if (isComponent(peer.component)) handlers.onPeerConnected?.(peer.server, peer.component);
      },
    });
    this.#loadDirectory();
    this.#listener = await listenForLinks({
      clusterName: cluster,
      address,
      port,
      identity,
      onOtherRevision: (peer) => {
        this.log.warn(`refused a link: ${otherRevisionText(peer.server)}`);
        handlers.onOtherRevision?.(peer.server);
      },
      revocations: this.#revocations,
      onViolation: (peer, reason) => this.#violation(peer?.server ?? "unknown", reason),
      // A peer that connects is up again, so its queued frames are sent without waiting for the back-off.
      onPeerConnected: (peer) => this.#links?.wake(peer.server),
      onPeerDisconnected: (peer) => {
        if (isComponent(peer.component)) handlers.onPeerGone?.(peer.server, peer.component);
      },
      onFrame: (peer, frame) => {
        if (!isComponent(peer.component)) {
          this.#violation(peer.server, `unknown component ${peer.component}`);
          return;
        }
        const from = { component: peer.component, server: peer.server };
        const decoded = decodeMessage(frame, from.component, this.environment.component);
        if (!decoded.ok) {
          this.#violation(peer.server, decoded.reason);
          this.#listener?.disconnect(peer.server);
          return;
        }
        const { message } = decoded;
        if (from.component === "configuration-manager" && !this.#fence.admits(message, from.server)) return;
        // A retransmission of the order that crashed a process would crash its successor too.
        if (message.kind === "serverGone") this.#links?.dropQueued(message.server);
        if (!isControlKind(message.kind)) {
          this.#received.set(from.component, (this.#received.get(from.component) ?? 0) + 1);
          handlers.onMessage(from, message as AnyMessage, frame);
        } else if (message.kind === "directory") this.takeDirectory(message);
        else handlers.onControl?.(from, message as ControlMessage);
      },
    });
    if (this.#heldBack.size > 0) this.#listener.pause();
    this.#watchIdentity(this.layout.tls(node, server), version);
    this.onStop(() => this.#listener?.close() ?? Promise.resolve());
    this.onStop(async () => this.#links?.close());
  }

  send(to: ServerName, message: WireMessage): void {
    if (this.sendThrough) this.sendThrough(message, (final) => this.#send(to, final));
    else this.#send(to, message);
  }

  /** One message that goes to several peers in a row is encoded once. */
  #send(to: ServerName, message: WireMessage): void {
    // Each member gets only its own HMACs of a ticket.
    const hasTickets = message.kind === "change" || message.kind === "fetch" || message.kind === "shadowResult";
    if (this.#lastSent?.message !== message || hasTickets)
      this.#lastSent = { message, frame: encodeMessage(message, hasTickets ? to : undefined) };
    this.sendFrame(to, this.#lastSent.frame);
  }

  /** Sends a core's message. A core sees a single manager, which is the current primary. */
  deliver({ component, to, message }: SendEffect): void {
    this.send(component === "configuration-manager" ? (this.#fence.manager ?? to) : to, message);
  }

  /** Sends a message that is already encoded. */
  sendFrame(to: ServerName, frame: Uint8Array): void {
    this.#links?.send(to, frame);
  }

  /** Pauses reading from all peers while any reason for backpressure holds, and resumes when none does. */
  holdBack(isHigh: boolean, reason: "backlog" | "disk-full" | "closed" = "backlog"): void {
    const wasHeld = this.#heldBack.size > 0;
    if (isHigh) this.#heldBack.add(reason);
    else this.#heldBack.delete(reason);
    if (this.#heldBack.size > 0 && !wasHeld) this.#listener?.pause();
    else if (this.#heldBack.size === 0 && wasHeld) this.#listener?.resume();
  }

  /** Sets a condition that is reported to the manager with the component's report until it is cleared. */
  setCondition(condition: ServerCondition | undefined): void {
    if (condition === this.#condition) return;
    this.#condition = condition;
    this.healthChanged();
  }

  get condition(): ServerCondition | undefined {
    return this.#condition;
  }

  /** Newer directories replace older ones; the same or an older version is ignored. */
  takeDirectory(directory: DirectoryMessage): void {
    if (!this.#fence.takeDirectory(directory)) return;
    this.#peers = directory.peers;
    this.#notifyServers();
    this.#takeApplications(directory.applications);
    this.#revocations.replace(directory.revokedSerials);
    const addresses = directory.peers
      .filter((peer) => peer.server !== this.environment.server)
      .map((peer) => [peer.server, { address: peer.address, port: peer.port, component: peer.component }] as const);
    this.#links?.setPeers(new Map(addresses));
  }

  /** Calls the listener with a component's server names whenever they change, and at once if they are known. */
  onServersOf(component: Component, listener: (names: ServerName[]) => void): void {
    this.#serverListeners.push({ component, names: "", listener });
    this.#notifyServers();
  }

  #notifyServers(): void {
    for (const entry of this.#serverListeners) {
      const servers = this.#peers.filter(({ component }) => component === entry.component).map(({ server }) => server);
      const names = servers.join();
      if (names === entry.names) continue;
      entry.names = names;
      entry.listener(servers);
    }
  }

  /** Calls the listener whenever the list of versions changes, and at once if it is known. */
  onApplications(listener: (applications: ApplicationDirectory) => void): void {
    this.#applicationListeners.push(listener);
    if (this.#applications) listener(this.#applications);
  }

  #takeApplications(applications: ApplicationDirectory | undefined): void {
    if (!applications || JSON.stringify(applications) === JSON.stringify(this.#applications)) return;
    this.#applications = applications;
    for (const listener of this.#applicationListeners) listener(applications);
  }

  /** Sends periodic health reports to the manager until the returned function is called. */
  reportHealth(part: () => HealthPart): () => void {
    const report = (lagMs = 0): void => {
      const { server, incarnation } = this.environment;
      const own = part();
      const received = [...this.#received].map(([component, count]) => [`received.${component}`, count] as const);
      const common = { lagMs, trustStamp: this.trustStamp };
      const message: ServerHealthMessage = {
        kind: "serverHealth",
        server,
        incarnation,
        pid: process.pid,
        violations: this.takeViolations(),
        ...own,
        counters: { ...common, ...Object.fromEntries(received), ...own.counters },
        ...(this.#condition && { condition: this.#condition }),
      };
      for (const peer of this.#peers) if (peer.component === "configuration-manager") this.send(peer.server, message);
    };
    report();
    this.#reportNow = report;
    const rest = inStep(report, reportPeriod());
    this.onStop(async () => {
      rest();
      clearTimeout(this.#violationsTimer);
    });
    return () => {
      rest();
      this.#reportNow = undefined;
    };
  }

  /** Sends a health report early, because something that others wait for has changed. */
  healthChanged(): void {
    this.#reportNow?.();
  }

  /** Runs periodic work, aligned with other processes, until this one stops. */
  regularly(...[work, period]: Parameters<typeof inStep>): void {
    const end = inStep(work, period);
    this.onStop(async () => end());
  }

  /** Runs at SIGTERM, last registered first. */
  onStop(stop: () => Promise<void>): void {
    this.#stopping.push(stop);
  }

  async stop(): Promise<void> {
    const stopping = this.#stopping.reverse();
    this.#stopping = [];
    for (const stop of stopping) await stop().catch((error: unknown) => this.log.warn({ error }, "stopping"));
  }

  /** Reloads the certificate now, instead of at the next poll a few seconds later. */
  identityChanged(): void {
    this.#checkIdentity?.();
  }

  /** Reloads the certificate when it is renewed, and the trust bundle. */
  #watchIdentity(folder: string, loaded: string | undefined): void {
    let known = loaded;
    const poll = (): void => {
      const version = identityVersion(folder);
      if (version === undefined || version === known) return;
      try {
        const identity = readLinkIdentity(folder);
        this.#links?.updateIdentity(identity);
        this.#listener?.updateIdentity(identity);
        known = version;
        this.trustStamp = trustStamp(identity);
        this.healthChanged();
        this.log.info("a new certificate is in use");
      } catch (error) {
        this.log.warn({ error: error instanceof Error ? error.message : error }, "a new certificate is not usable yet");
      }
    };
    this.#checkIdentity = poll;
    this.regularly(poll, IDENTITY_POLL_MS);
  }

  #violation(peer: string, reason: string): void {
    this.log.warn({ peer, reason }, "link violation");
    if (this.#violations.length < VIOLATIONS_MAX) this.#violations.push({ at: Date.now(), peer, reason });
    // Reported promptly, in a short batch. A peer that keeps violating cannot trigger more frequent reports.
    this.#violationsTimer ??= setTimeout(() => {
      this.#violationsTimer = undefined;
      this.healthChanged();
    }, VIOLATIONS_REPORT_DELAY_MS);
  }

  /** The peers' link protocol violations since the last call. */
  takeViolations(): ServerHealthMessage["violations"] {
    return this.#violations.splice(0);
  }

  #loadDirectory(): void {
    const directory = this.storedDirectory;
    if (directory) this.takeDirectory(directory);
  }

  /** The directory that the node agent stored on disk, used until the manager sends one. */
  get storedDirectory(): DirectoryMessage | undefined {
    const { node, server } = this.environment;
    const own = this.layout.directory(node, server);
    if (existsSync(own)) return JSON.parse(readFileSync(own, "utf8")) as DirectoryMessage;
    const file = this.layout.membership(node);
    if (!existsSync(file)) return undefined;
    return (JSON.parse(readFileSync(file, "utf8")) as { directory?: DirectoryMessage }).directory;
  }
}
