/**
 * The client API in front of a small ledger with the regulator's guarantees: an idempotency key takes effect once and
 * always gets the same response. Responses come in a later turn of the event loop, as in the cluster.
 */
import { createHash } from "node:crypto";
import { type AdmitRequest, problemResponse } from "@redoubt/protocol";
import { type Answer, type ClientApi, type ClientApiConfiguration, openClientApi } from "./client-api.ts";
import type { ExchangeTracer } from "./responder.ts";

export interface BankListener {
  readonly api: ClientApi;
  /** Amounts that were paid, in the order in which they were. */
  readonly paid: number[];
  /** If set, responses are held back; it receives the function that sends each one. */
  hold: ((answer: () => void) => void) | undefined;
}

/** The only key of a known client. */
export const CLIENT_KEY = "known-key";
const CLIENT_KEY_DIGEST = createHash("sha256").update(CLIENT_KEY).digest("hex");

const STATUS_NAMES = { 400: "malformed-request", 413: "too-large", 415: "unsupported-media-type" } as const;

export async function openBankListener(
  configuration: Partial<ClientApiConfiguration> = {},
  tracer?: ExchangeTracer,
): Promise<BankListener> {
  const paid: number[] = [];
  const answers = new Map<string, Answer>();
  const decide = ({ inputProblem, inputText, key }: AdmitRequest): Answer => {
    if (inputProblem) return problemResponse(STATUS_NAMES[inputProblem.status], inputProblem);
    const known = key === undefined ? undefined : answers.get(key);
    if (known) return { ...known, headers: { ...known.headers, "idempotent-replayed": "true" } };
    const { amount } = JSON.parse(inputText) as { readonly amount: number };
    paid.push(amount);
    const headers = { "content-type": "application/json" };
    const answer = { status: 200, headers, bodyText: JSON.stringify({ paid: amount }) };
    if (key !== undefined) answers.set(key, answer);
    return answer;
  };
  const api: ClientApi = await openClientApi(
    { host: "127.0.0.1", port: 0, openApi: { openapi: "3.1.0" }, ...configuration },
    {
      admit(request) {
        const answer = decide(request);
        const respond = (): void => api.respond(request.exchange, answer);
        if (listener.hold) listener.hold(respond);
        else setImmediate(respond);
      },
      lookUp: ({ exchange }) => setImmediate(() => api.respond(exchange, problemResponse("unknown-request"))),
      tracer,
      abandon: () => undefined,
      isReady: () => true,
      clientOf: (digest) => (digest === CLIENT_KEY_DIGEST ? "known" : undefined),
      validateInput: (_operation, input) => {
        const isRight = typeof (input as { readonly amount?: unknown } | null)?.amount === "number";
        return { problems: isRight ? [] : [{ field: "/amount", expected: "number" }], validatedBy: "version" };
      },
    },
  );
  const listener: BankListener = { api, paid, hold: undefined };
  return listener;
}
