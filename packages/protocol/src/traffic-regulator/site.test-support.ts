/**
 * A public service on the scripted stage, whose servers answer by themselves. An input is `{ object, text }`. The text
 * "bad…" fails for its content, and every input fails on an object in `poisoned`.
 */
import {
  type AnyMessage,
  type Digest,
  type RegulatorConfigurationMessage,
  type Ticket,
  ZERO_DIGEST,
} from "@redoubt/shared";
import { digestTicket } from "../digests.ts";
import { nodeHasher } from "../testing/hasher.test-support.ts";
import { application, configurationOf, fails, PASS, REPLY, SERVERS, Stage } from "./stage.test-support.ts";
import type { RegulatedApplication } from "./types.ts";

const first: RegulatedApplication = {
  ...application,
  hasUsers: true,
  operationOf: (name) => ({ allow: ["anonymous"], isDerived: name === "derived", hasNoHandler: name === "changed" }),
  isReadOnly: (name) => name === "get" || name === "derived",
  ordinaryInputs: (_operation, inputText) => ({
    onSameObjects: [JSON.stringify({ ...JSON.parse(inputText), text: "ordinary" })],
    onOtherObjects: ['{"object":"other","text":"ordinary"}'],
  }),
};
export const FIXED = "fixed";

export interface Call {
  /** An end user's ID, null for an anonymous caller, or a client with a key. */
  readonly as: string | null | { readonly client: string };
  readonly operation?: string;
  readonly object?: string;
  readonly text?: string;
  readonly address?: string;
  readonly key?: string;
}

export class Site extends Stage {
  readonly poisoned = new Set<string>();
  /** Overrides whether a run fails. */
  lie: (ticket: Ticket["body"], text: string) => boolean | undefined = () => undefined;
  /** While true, shadow runs and dry runs get no answer. */
  isStalled = false;
  #wanted: Partial<RegulatorConfigurationMessage>;
  #read = 0;
  #stalled: { to: string; message: AnyMessage }[] = [];
  #version = 1;

  constructor(wanted: Partial<RegulatorConfigurationMessage> = {}) {
    super(wanted, { application: first, otherVersions: [{ ...first, version: FIXED }] });
    this.#wanted = wanted;
  }

  send({ as, operation = "put", object = "own", text = "fine", address = "198.51.100.7", key }: Call): string {
    const client = typeof as === "object" && as !== null ? as.client : undefined;
    const who = client === undefined ? { endUser: { id: as } } : {};
    return this.admit(client ?? "", { object, text }, { ...who, operation, address, ...(key && { key }) });
  }

  /** Sends a request and lets the servers work until it is answered. */
  call(call: Call) {
    const exchange = this.send(call);
    for (let round = 0; round < 2_000 && !this.responses.has(exchange); round++) this.work(10);
    const { status, bodyText = "{}", headers } = this.responses.get(exchange) ?? {};
    return { status, headers, body: JSON.parse(bodyText) };
  }

  establish(as: Call["as"], address = "198.51.100.7"): void {
    for (let count = 0; count < 20; count++) this.call({ as, address });
  }

  get discards(): number {
    return this.factsOf("discardServer").length;
  }

  /** A change of the configuration. Discarded servers come back with it. */
  configure(changes: Partial<RegulatorConfigurationMessage> = {}): void {
    this.#wanted = { ...this.#wanted, ...changes };
    const executionServers = SERVERS.map((server) => ({
      server,
      incarnation: String(1 + this.factsOf("discardServer").filter((fact) => fact.server === server).length),
      publicKey: `key of ${server}`,
    }));
    this.message(
      "configuration-manager-1",
      configurationOf({ ...this.#wanted, executionServers, version: ++this.#version }),
    );
  }

  work(ms: number): void {
    for (const end = this.now + ms; this.now < end; this.pass(10)) {
      const discards = this.discards;
      const news = [...this.#stalled.splice(0), ...this.sent.slice(this.#read)];
      this.#read = this.sent.length;
      for (const { to, message } of news) this.#answer(to, message);
      if (this.discards > discards) this.configure();
      this.heartbeat();
    }
  }

  #fails({ body }: Ticket, input: string): boolean {
    const { object, text } = JSON.parse(input);
    const isWrong = this.poisoned.has(object) || (text.startsWith("bad") && body.applicationVersion !== FIXED);
    return this.lie(body, text) ?? isWrong;
  }

  #answer(to: string, message: AnyMessage): void {
    if (message.kind === "close") this.decide({ kind: "closed", requestId: message.requestId, home: message.home });
    if (message.kind === "outcomeOf") {
      const outcomes = message.requests.map((requestId) => ({ requestId, outcome: { kind: "unknown" as const } }));
      this.message(to, { kind: "outcomes", outcomes });
    }
    if (message.kind === "dispatch")
      for (const { ticket, input } of message.orders) {
        const dispatched = this.dispatches.find((each) => each.ticket === ticket);
        if (dispatched) this.answerAll(dispatched, { verdict: this.#fails(ticket, input) ? fails() : PASS });
      }
    if (message.kind !== "shadowRun") return;
    if (this.isStalled) {
      this.#stalled.push({ to, message });
      return;
    }
    const { ticket, input, run } = message;
    const reads = [{ object: JSON.parse(input).object, number: 1, epoch: 1, c1: "1".repeat(64) as Digest }];
    const result = { reply: REPLY, writes: [], omittedWrites: 0, reads };
    const whose = { run, executionServer: to, ticketDigest: digestTicket(nodeHasher, ticket.body) };
    const verdict = this.#fails(ticket, input) ? fails() : PASS;
    for (const tester of ticket.body.testers)
      this.message(tester, { kind: "shadowVerdict", verdict, resultDigest: ZERO_DIGEST, result, ...whose });
  }
}
