/** Requests that the manager makes through the primary regulator, under the cluster's own principals. */
import { randomUUID } from "node:crypto";
import type { OutboxInput, OutboxOperation, OutboxOutput } from "@redoubt/application/internal";
import { canonicalJson, OUTBOX_PRINCIPAL, type SystemReplyMessage, type SystemRequestMessage } from "@redoubt/shared";
import { AdministrationError } from "../api/actor.ts";
import { Questions } from "../links/questions.ts";

/** The regulator answers 504 after ten seconds by itself. */
const TIMEOUT_MS = 12_000;

export type SystemRequest = Omit<SystemRequestMessage, "kind" | "query" | "inputText"> & { readonly input: unknown };
export type SystemReply = Pick<SystemReplyMessage, "status" | "bodyText" | "outcome">;

/** Runs a built-in operation. Rejects with an `unavailable` error unless its verified reply came. */
export type CallOutbox = <Name extends OutboxOperation>(
  operation: Name,
  input: Omit<OutboxInput<Name>, "nonce">,
) => Promise<OutboxOutput<Name>>;

export class SystemRequests {
  readonly #send: (message: SystemRequestMessage) => void;
  readonly #questions = new Questions<SystemReply>();

  constructor(send: (message: SystemRequestMessage) => void) {
    this.#send = send;
  }

  /** Undefined when the regulator does not answer. */
  readonly request = ({ input, ...request }: SystemRequest): Promise<SystemReply | undefined> => {
    const { query, answer } = this.#questions.ask(TIMEOUT_MS);
    this.#send({ kind: "systemRequest", query, ...request, inputText: canonicalJson(input) });
    return answer;
  };

  readonly outbox: CallOutbox = async (operation, input) => {
    const reply = await this.request({
      principal: OUTBOX_PRINCIPAL,
      operation,
      input: { ...input, nonce: randomUUID() },
    });
    if (reply?.status === 200) return JSON.parse(reply.bodyText);
    throw new AdministrationError("unavailable", `The outbox is unavailable: ${describeReply(reply)}`);
  };

  take(reply: SystemReplyMessage): void {
    this.#questions.answer(reply.query, reply);
  }
}

/** Describes a request's failure in one line. */
export function describeReply(reply: SystemReply | undefined): string {
  if (!reply) return "the traffic regulator does not answer";
  const { title = "The request is held in quarantine", detail } = JSON.parse(reply.bodyText) as {
    title?: string;
    detail?: string;
  };
  return `${reply.status} ${title}${detail === undefined ? "" : `: ${detail}`}`;
}
