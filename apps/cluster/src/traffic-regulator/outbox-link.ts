/** The regulator's part in delivering effects: it admits the manager's requests and notifies the manager of new effects. */
import { userOf } from "@redoubt/application/internal";
import { PROBLEM_TYPE_BASE, type TrafficRegulator, type TrafficRegulatorEffect } from "@redoubt/protocol";
import type { RequestId, SystemReplyMessage, SystemRequestMessage } from "@redoubt/shared";
import { isSystemPrincipal, LOGOUT_OPERATION } from "@redoubt/shared";
import type { ServerProcess } from "../runtime/server-process.ts";
import type { EndUserGate } from "./end-users/gate.ts";
import type { Answer } from "./http/index.ts";
import type { PrimaryRegulator } from "./primary.ts";

const EXCHANGE_PREFIX = "system ";
/** Shown where a client's address would be. */
const ADDRESS = "internal";
/** Replies released within this time share one notification. */
const NOTIFY_AFTER_MS = 50;
const HELD = 202;

type Server = Pick<ServerProcess, "peers" | "send">;

export class OutboxLink {
  readonly #server: Server;
  readonly #core: Pick<TrafficRegulator, "describe">;
  readonly #effectsOf: (operation: string) => readonly string[];
  readonly #emitted = new Set<string>();
  #notifications = 0;

  constructor(
    server: Server,
    core: Pick<TrafficRegulator, "describe">,
    effectsOf: (operation: string) => readonly string[],
  ) {
    this.#server = server;
    this.#core = core;
    this.#effectsOf = effectsOf;
  }

  get counters(): Readonly<Record<string, number>> {
    return this.#notifications === 0 ? {} : { effectNotifications: this.#notifications };
  }

  admit(
    { kind: _kind, query, principal, ...request }: SystemRequestMessage,
    primary: Pick<PrimaryRegulator, "admit">,
    users: Pick<EndUserGate, "logOut">,
  ): void {
    const user = userOf(principal);
    if (user !== undefined && request.operation === LOGOUT_OPERATION)
      void users.logOut(user).then((answer) => this.#reply(query, answer));
    else if (isSystemPrincipal(principal))
      primary.admit({ ...request, exchange: EXCHANGE_PREFIX + query, clientId: principal, address: ADDRESS });
  }

  /** True for the answer to a request of the manager, which must not go to a client. */
  perform(effect: TrafficRegulatorEffect): boolean {
    if (effect.kind === "publish" && effect.fact.kind === "released") this.#released(effect.fact.operation);
    if (effect.kind !== "respond" || !effect.exchange.startsWith(EXCHANGE_PREFIX)) return false;
    this.#reply(effect.exchange.slice(EXCHANGE_PREFIX.length), effect);
    return true;
  }

  #reply(query: string, answer: Answer): void {
    const { status, bodyText } = answer;
    this.#send({ kind: "systemReply", query, status, bodyText, outcome: this.#outcomeOf(answer) });
  }

  #outcomeOf({ status, headers, bodyText }: Answer): SystemReplyMessage["outcome"] {
    const requestId = headers["redoubt-request-id"] as RequestId | undefined;
    const log = requestId === undefined ? undefined : this.#core.describe(requestId)?.log;
    if (status === 200) return "replied";
    // Unlike a refusal of the application, a conflict or an exceeded limit is a failed delivery.
    if (log === "L2") return bodyText.startsWith(`{"type":"${PROBLEM_TYPE_BASE}`) ? "closed" : "replied";
    return log === "L1" && status !== HELD ? "closed" : "open";
  }

  #released(operation: string): void {
    const wasEmpty = this.#emitted.size === 0;
    for (const name of this.#effectsOf(operation)) this.#emitted.add(name);
    if (wasEmpty && this.#emitted.size > 0) setTimeout(() => this.#notify(), NOTIFY_AFTER_MS).unref();
  }

  #notify(): void {
    this.#send({ kind: "effectsEmitted", names: [...this.#emitted], number: ++this.#notifications });
    this.#emitted.clear();
  }

  /** Standby managers ignore it. */
  #send(message: Parameters<Server["send"]>[1]): void {
    for (const { component, server } of this.#server.peers)
      if (component === "configuration-manager") this.#server.send(server, message);
  }
}
