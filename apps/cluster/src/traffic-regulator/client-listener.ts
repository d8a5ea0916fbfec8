/**
 * Listens on the client address, which only one regulator of a host can bind at a time. Requests go to the core, or from a standby to
 * the primary on another host. During a failover it queues requests until the new primary is ready, so that clients need not retry.
 */

import { setTimeout as pause } from "node:timers/promises";
import type { AdmitRequest } from "@redoubt/protocol";
import type { PasswordLoad } from "@redoubt/shared";
import { readCertificateOrLastGood, watchCertificate } from "../adapters/certificates/certificate-files.ts";
import { isLoopback } from "../adapters/link/index.ts";
import type { ServedContract } from "../applications/served-contract.ts";
import { listenerAddresses } from "../runtime/configuration/listener-settings.ts";
import type { UserIssuer } from "../runtime/configuration/user-issuers.ts";
import type { ServerProcess } from "../runtime/server-process.ts";
import type { CommonSettings } from "../server-base/component.ts";
import { EndUserGate } from "./end-users/gate.ts";
import type { UserKeys } from "./end-users/user-keys.ts";
import type { LookUpRequest } from "./http/client-api.ts";
import { type Answer, type ClientApi, type ClientApiPorts, openClientApi, type ValidatedInput } from "./http/index.ts";
import { IncomingWebhooks } from "./http/routing/incoming-webhooks.ts";
import { OperationCounts } from "./operation-counts.ts";
import type { PrimaryRegulator } from "./primary.ts";
import { NO_PRIMARY, type RelayClient, type RelayServer } from "./relay.ts";
import { ResponseCounts } from "./response-counts.ts";
import type { RequestTracer } from "./tracing/request-tracer.ts";

/** How long requests are queued before they get 503. */
const EARLY_MS = 3_000;
const EARLY_MAX = 4_096;
/** Time for a standby to learn that the primary is stopping, and to start binding its address. */
const HANDOVER_NOTICE_MS = 300;

export interface ClientListenerParts {
  readonly server: Pick<ServerProcess, "log" | "onStop">;
  readonly settings: CommonSettings;
  /** The application version that admits requests. */
  readonly current: () => ServedContract;
  readonly versions: () => readonly ServedContract[];
  readonly readUserKeys: () => UserKeys;
  readonly userIssuers: readonly UserIssuer[];
  /** This host's own address. It replaces a configured address that belongs to another host. */
  readonly hostAddress?: string;
  /** The client that has this key, while this regulator is a standby. */
  readonly clientOf?: (credentialDigest: string) => string | undefined;
}

/** The part of the primary that takes requests. */
export type Primary = Pick<PrimaryRegulator, "admit" | "lookUp" | "abandon" | "isReady" | "clientOf">;

/** A request passes from `http/client-api.ts` to {@link admit}, {@link EndUserGate.admit} and {@link PrimaryRegulator.admit}. */
export class ClientListener implements ClientApiPorts {
  readonly responses = new ResponseCounts();
  readonly webhooks = new IncomingWebhooks(() => this.#parts.current());
  /** Starts again when this regulator becomes the primary. */
  operations = new OperationCounts(performance.now());
  /** Set while a primary is cut off from the cluster or has been replaced. */
  isSuspended = false;
  /** Set while tracing is on. */
  tracer: RequestTracer | undefined;
  readonly #parts: ClientListenerParts;
  #relay: RelayClient | undefined;
  #relayed: RelayServer | undefined;
  readonly #gate: EndUserGate;
  #api: ClientApi | undefined;
  #primary: Primary | undefined;
  /** Requests queued during a failover; undefined when there is no queue. */
  #early: AdmitRequest[] | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(parts: ClientListenerParts) {
    this.#parts = parts;
    this.#gate = new EndUserGate({
      current: () => {
        const { contract, regulated } = parts.current();
        return { contract, version: regulated.version };
      },
      readKeys: parts.readUserKeys,
      issuers: parts.userIssuers,
      primary: () => this.#primary,
      respond: (exchange, answer) => {
        this.responses.count(answer);
        this.operations.end(exchange, answer, performance.now());
        if (!this.#relayed?.respond(exchange, answer)) this.#api?.respond(exchange, answer);
      },
      logError: (fields, message) => parts.server.log.error(fields, message),
    });
  }

  get isOpen(): boolean {
    return this.#api !== undefined;
  }

  get passwordLoad(): PasswordLoad {
    return this.#gate.passwordLoad;
  }

  isReady(): boolean {
    return this.#primary ? !this.isSuspended && this.#primary.isReady() : (this.#relay?.isReady ?? false);
  }

  useRelay(asStandby: RelayClient, asPrimary: RelayServer): void {
    this.#relay = asStandby;
    this.#relayed = asPrimary;
  }

  /** From now on requests go to the core. */
  serve(primary: Primary): void {
    this.#primary = primary;
    this.operations = new OperationCounts(performance.now());
    // Time spent waiting for the former primary to finish does not count.
    if (this.#early) this.#timer?.refresh();
    this.flushIfReady();
  }

  /** False while another process has the address; rejects on any other error. */
  async tryOpen(): Promise<boolean> {
    this.hold();
    if (await this.openIfFree()) return true;
    this.#flushQueue();
    return false;
  }

  /** Like {@link tryOpen}, without queueing requests. */
  async openIfFree(): Promise<boolean> {
    try {
      await this.open();
      return true;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "EADDRINUSE") return false;
      throw error;
    }
  }

  /** Queues requests until a primary is ready, for a few seconds at most. */
  hold(): void {
    if (this.#early) return;
    this.#early = [];
    this.#timer = setTimeout(() => this.#flushQueue(), EARLY_MS);
  }

  async open(): Promise<void> {
    const { settings, hostAddress } = this.#parts;
    await this.#listen(settings.clientAddress).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== "EADDRNOTAVAIL" || hostAddress === undefined || isLoopback(hostAddress)) throw error;
      return this.#listen(hostAddress);
    });
  }

  async #listen(clientAddress: string): Promise<void> {
    const { settings, current, server } = this.#parts;
    const { clientTls, trustedProxies, clientPort } = settings;
    const [host = clientAddress, ...otherHosts] = listenerAddresses(clientAddress);
    const certificate = clientTls && readCertificateOrLastGood(clientTls);
    this.#api = await openClientApi(
      {
        host,
        otherHosts,
        trustedProxies,
        certificate,
        port: clientPort,
        publicUrl: settings.publicUrl,
        get ownRoutes() {
          return current().routes;
        },
        get openApi() {
          return current().openApi;
        },
      },
      this,
    );
    renewCertificate(this.#api, settings, server);
  }

  respond(exchange: string, answer: Answer): void {
    this.#gate.onAnswer(exchange, answer);
  }

  logOut(user: string): Promise<Answer> {
    return this.#gate.logOut(user);
  }

  /** To be called when the core may have become ready. */
  flushIfReady(): void {
    if (this.#early && this.isReady()) this.#flushQueue();
  }

  async close(): Promise<void> {
    clearTimeout(this.#timer);
    const api = this.#api;
    this.#api = undefined;
    this.#early = undefined;
    await api?.close();
  }

  /** Releases the address to a standby first, and closes once the requests in progress have been answered. */
  async handOver(): Promise<void> {
    await pause(HANDOVER_NOTICE_MS);
    await this.drain();
    await this.close();
  }

  /** Stops listening, and resolves when the open connections have their responses, or after two seconds. */
  async drain(): Promise<void> {
    await this.#api?.drain();
  }

  admit(request: AdmitRequest): void {
    if (this.#early && this.#early.length < EARLY_MAX) return void this.#early.push(request);
    if (this.#primary && this.#parts.current().regulated.operationOf(request.operation))
      this.operations.begin(request.exchange, request.operation, performance.now());
    if (this.#target) this.#target.admit(request);
    else this.respond(request.exchange, NO_PRIMARY);
  }

  lookUp(request: LookUpRequest): void {
    if (this.#target) this.#target.lookUp(request);
    else this.respond(request.exchange, NO_PRIMARY);
  }

  abandon(exchange: string): void {
    this.operations.abandon(exchange);
    this.#relay?.abandon(exchange);
    this.#primary?.abandon(exchange);
  }

  clientOf(credentialDigest: string): string | undefined {
    return (this.#primary ?? this.#parts).clientOf?.(credentialDigest);
  }

  /**
   * Validates against the current version. An input that only another version allows may be a retry of a request that this other
   * version admitted, so it is passed to the core, which can tell.
   */
  readonly validateInput = (operation: string, input: unknown): ValidatedInput => {
    const current = this.#parts.current();
    const problems = current.validateValue(operation, input);
    const other =
      problems.length > 0 && this.#parts.versions().find((each) => each.validateValue(operation, input).length === 0);
    return other
      ? { problems: [], validatedBy: other.regulated.version }
      : { problems, validatedBy: current.regulated.version };
  };

  onThrottled(answer: Answer): void {
    this.responses.count(answer);
  }

  get #target(): EndUserGate | RelayClient | undefined {
    if (!this.#primary) return this.#relay;
    return this.isSuspended ? undefined : this.#gate;
  }

  #flushQueue(): void {
    clearTimeout(this.#timer);
    const early = this.#early ?? [];
    this.#early = undefined;
    for (const request of early) this.admit(request);
  }
}

function renewCertificate(api: ClientApi, { clientTls }: CommonSettings, server: ClientListenerParts["server"]): void {
  if (!clientTls) return;
  const stop = watchCertificate(clientTls, {
    onRenewed: (certificate) => {
      api.renewCertificate(certificate);
      server.log.info(
        { endsAt: new Date(certificate.endsAt).toISOString() },
        "loaded a new TLS certificate for clients",
      );
    },
    onUnusable: (reason) =>
      server.log.error({ reason }, "cannot use the new TLS certificate for clients; keeping the current one"),
  });
  server.onStop(async () => stop());
}
