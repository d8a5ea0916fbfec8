/**
 * Listens on the client address, which only one regulator can bind at a time. During a failover it queues requests until the new
 * primary is ready, so that clients need not retry.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { type AdmitRequest, problemResponse } from "@redoubt/protocol";
import { readCertificateOrLastGood, watchCertificate } from "../adapters/certificates/certificate-files.ts";
import type { ServedContract } from "../applications/served-contract.ts";
import { doorAddresses } from "../runtime/configuration/listener-settings.ts";
import type { UserIssuer } from "../runtime/configuration/user-issuers.ts";
import type { ServerProcess } from "../runtime/server-process.ts";
import type { CommonSettings } from "../server-base/component.ts";
import { EndUserGate } from "./end-users/gate.ts";
import type { UserKeys } from "./end-users/user-keys.ts";
import { type Answer, type ClientApi, type ClientApiPorts, openClientApi, type ValidatedInput } from "./http/index.ts";
import { ResponseCounts } from "./response-counts.ts";

/** How long requests are queued before they get 503. */
const EARLY_MS = 3_000;
const EARLY_MAX = 4_096;
/** Time for a backup to learn that the primary is stopping, and to start binding its address. */
const HANDOVER_NOTICE_MS = 300;

export interface DoorParts {
  readonly server: Pick<ServerProcess, "log" | "onStop">;
  readonly settings: CommonSettings;
  /** The application version that admits requests. */
  readonly current: () => ServedContract;
  readonly versions: () => readonly ServedContract[];
  readonly readUserKeys: () => UserKeys;
  readonly userIssuers: readonly UserIssuer[];
}

/** The primary's interface for incoming requests. */
export interface Desk extends Pick<ClientApiPorts, "onLookUp" | "onAbandoned" | "isReady" | "clientOf"> {
  onAdmit(request: AdmitRequest, refuse: (answer: Answer) => void): void;
}

export class ClientDoor {
  readonly responses = new ResponseCounts();
  readonly #parts: DoorParts;
  readonly #gate: EndUserGate;
  #api: ClientApi | undefined;
  #desk: Desk | undefined;
  /** Requests queued during a failover; undefined when there is no queue. */
  #early: AdmitRequest[] | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(parts: DoorParts) {
    this.#parts = parts;
    this.#gate = new EndUserGate({
      current: () => {
        const { contract, regulated } = parts.current();
        return { contract, version: regulated.version };
      },
      readKeys: parts.readUserKeys,
      issuers: parts.userIssuers,
      admit: (request) => this.#desk?.onAdmit(request, (answer) => this.respond(request.exchange, answer)),
      lookUp: (request) => this.#desk?.onLookUp(request),
      respond: (exchange, answer) => {
        this.responses.count(answer);
        this.#api?.respond(exchange, answer);
      },
      logError: (fields, message) => parts.server.log.error(fields, message),
    });
  }

  get isOpen(): boolean {
    return this.#api !== undefined;
  }

  /** From now on requests go to the core. */
  serve(desk: Desk): void {
    this.#desk = desk;
    // Time spent waiting for the former primary to finish does not count.
    if (this.#early) this.#timer?.refresh();
    this.letIn();
  }

  /** False while another process has the address; rejects on any other error. */
  async tryOpen(): Promise<boolean> {
    try {
      this.#early = [];
      await this.open();
    } catch (error) {
      this.#early = undefined;
      if ((error as NodeJS.ErrnoException).code === "EADDRINUSE") return false;
      throw error;
    }
    this.#timer = setTimeout(() => this.#letAllIn(), EARLY_MS);
    return true;
  }

  async open(): Promise<void> {
    const { settings, current, versions, server } = this.#parts;
    const { clientAddress, clientTls, trustedProxies, clientPort } = settings;
    const [host = clientAddress, ...otherHosts] = doorAddresses(clientAddress);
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
      {
        onAdmit: (request) => this.#admit(request),
        onLookUp: (request) =>
          this.#desk ? this.#gate.lookUp(request) : this.respond(request.exchange, problemResponse("not-ready")),
        onAbandoned: (exchange) => this.#desk?.onAbandoned(exchange),
        isReady: () => this.#desk?.isReady() ?? false,
        clientOf: (credentialDigest) => this.#desk?.clientOf?.(credentialDigest),
        onThrottled: (answer) => this.responses.count(answer),
        validateInput: (operation, input) => validateBySome(current(), versions(), operation, input),
      },
    );
    renewCertificate(this.#api, settings, server);
  }

  respond(exchange: string, answer: Answer): void {
    this.#gate.onAnswer(exchange, answer);
  }

  /** To be called when the core may have become ready. */
  letIn(): void {
    if (this.#early && this.#desk?.isReady()) this.#letAllIn();
  }

  async close(): Promise<void> {
    clearTimeout(this.#timer);
    const api = this.#api;
    this.#api = undefined;
    this.#early = undefined;
    await api?.close();
  }

  /** Releases the address to a backup first, and closes once the requests in progress have been answered. */
  async handOver(): Promise<void> {
    await sleep(HANDOVER_NOTICE_MS);
    await this.#api?.drain();
    await this.close();
  }

  #admit(request: AdmitRequest): void {
    if (this.#early && this.#early.length < EARLY_MAX) this.#early.push(request);
    else if (this.#desk) this.#gate.admit(request);
    else this.respond(request.exchange, problemResponse("not-ready", { retryAfterSeconds: 1 }));
  }

  #letAllIn(): void {
    clearTimeout(this.#timer);
    const early = this.#early ?? [];
    this.#early = undefined;
    for (const request of early) this.#admit(request);
  }
}

function renewCertificate(api: ClientApi, { clientTls }: CommonSettings, server: DoorParts["server"]): void {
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

/**
 * Validates against the current version. An input that only another version allows may be a retry of a request that this other
 * version admitted, so it is passed to the core, which can tell.
 */
function validateBySome(
  current: ServedContract,
  all: readonly ServedContract[],
  operation: string,
  input: unknown,
): ValidatedInput {
  const problems = current.validateValue(operation, input);
  const other = problems.length > 0 && all.find((each) => each.validateValue(operation, input).length === 0);
  return other
    ? { problems: [], validatedBy: other.regulated.version }
    : { problems, validatedBy: current.regulated.version };
}
