/**
 * The attacks of drill B8's client on the cluster's real listener. Each throws if it succeeds. The drill has its own customers and
 * restores their balances.
 */
import { randomUUID } from "node:crypto";
import { connect } from "node:net";
import type { Answer, Client, Outcome } from "@redoubt/client";
import type { CustomerPair } from "../catalogue.ts";

const DEADLINE_MS = 30_000;
const REPLAYS = 50;
const FLOODERS = 64;
/** Never blocked, like all of 127.0.0.0/16, and not the address of a trusted proxy. */
export const REAL_ADDRESS = "127.0.8.8";
/** Reserved for documentation (RFC 5737). It appears only in header fields. */
const FORGED_ADDRESS = "192.0.2.8";

export interface Parties {
  readonly hostile: Client;
  readonly victim: Client;
  readonly customers: CustomerPair;
}

/** Direct access to the listener, for requests that no client library would send. */
export interface ClientEndpoint {
  readonly url: string;
  readonly key: string;
}

async function expectStatus(what: string, status: number, asked: Promise<Outcome>): Promise<Answer> {
  const outcome = await asked;
  if (outcome.kind === "answer" && outcome.status === status) return outcome;
  throw new Error(`${what}: ${status} expected, got ${outcome.kind === "answer" ? outcome.status : outcome.reason}`);
}

const ask = (client: Client, operation: string, input: object, idempotencyKey = randomUUID()): Promise<Outcome> =>
  client.call(operation, input, { deadlineMs: DEADLINE_MS, idempotencyKey });

async function checkingOf({ victim, customers }: Parties): Promise<number> {
  const { body } = await expectStatus("a balance", 200, ask(victim, "balance", { customer: customers.first }));
  return (body as { checking: number }).checking;
}

export async function replay(parties: Parties): Promise<void> {
  const { hostile, customers } = parties;
  const before = await checkingOf(parties);
  const [key, input] = [randomUUID(), { from: customers.first, to: customers.second, amount: 1 }];
  const send = (): Promise<Answer> => expectStatus("a replay", 200, ask(hostile, "transfer", input, key));
  const answers = [...(await Promise.all(Array.from({ length: REPLAYS }, send))), await send()];
  const moved = before - (await checkingOf(parties));
  if (moved !== 1) throw new Error(`a replayed transfer of 1 cent moved ${moved}`);
  if (new Set(answers.map(({ bodyText }) => bodyText)).size > 1) throw new Error("replays got different replies");
  await expectStatus("a used key with another input", 422, ask(hostile, "transfer", { ...input, amount: 2 }, key));
  await expectStatus(
    "the reverse transfer",
    200,
    ask(hostile, "transfer", { from: input.to, to: input.from, amount: 1 }),
  );
}

/** Uses a key before the victim does, with the victim's input and with another. */
export async function squat({ hostile, victim, customers }: Parties): Promise<void> {
  for (const customer of [customers.first, customers.second]) {
    const key = randomUUID();
    await expectStatus("a squatter's request", 200, ask(hostile, "balance", { customer }, key));
    const own = await expectStatus("a squatted key", 200, ask(victim, "balance", { customer: customers.first }, key));
    if (own.replayed) throw new Error("a client got the reply to another's request");
    const lookedUp = hostile.lookUp(own.requestId ?? "", { deadlineMs: DEADLINE_MS });
    await expectStatus("a lookup of another client's request", 404, lookedUp);
  }
}

/** Sends requests as fast as they are answered, until `others` have been served or have given up. */
export async function flood({ hostile, customers }: Parties, others: Promise<boolean>): Promise<void> {
  let isOver = false;
  const flooders = Array.from({ length: FLOODERS }, async () => {
    while (!isOver) await ask(hostile, "balance", { customer: customers.first });
  });
  const isServed = await others.finally(() => {
    isOver = true;
  });
  await Promise.all(flooders);
  if (!isServed) throw new Error("no other client was served during a flood");
}

function requestText({ key }: ClientEndpoint, operation: string, body: string, fields: readonly string[]): string {
  return [
    `POST /v1/operations/${operation} HTTP/1.1`,
    "Host: drill",
    `Authorization: Bearer ${key}`,
    `Idempotency-Key: ${randomUUID()}`,
    "Content-Type: application/json",
    `Content-Length: ${Buffer.byteLength(body)}`,
    ...fields,
    "",
    body,
  ].join("\r\n");
}

/** Returns the statuses of all responses until the listener closes the connection. */
async function sendText({ url }: ClientEndpoint, text: string): Promise<string> {
  const { hostname, port } = new URL(url);
  const signal = AbortSignal.timeout(DEADLINE_MS);
  const socket = connect({ host: hostname, port: Number(port), localAddress: REAL_ADDRESS, signal });
  socket.write(text);
  const answers = Buffer.concat(await socket.toArray()).toString();
  return [...answers.matchAll(/HTTP\/1\.1 (\d{3})/g)].map(([, status]) => status).join(", ");
}

/** Request smuggling: the transfer is a request under chunked encoding, and part of a body under Content-Length. */
export async function smuggle(parties: Parties, endpoint: ClientEndpoint): Promise<void> {
  const { first: from, second: to } = parties.customers;
  const before = await checkingOf(parties);
  const hidden = requestText(endpoint, "transfer", JSON.stringify({ from, to, amount: 1 }), ["Connection: close"]);
  const text = requestText(endpoint, "balance", `0\r\n\r\n${hidden}`, ["Transfer-Encoding: chunked"]);
  const statuses = await sendText(endpoint, text);
  if (statuses !== "400") throw new Error(`a smuggled request: one 400 expected, got ${statuses || "nothing"}`);
  if ((await checkingOf(parties)) !== before) throw new Error("a smuggled transfer was executed");
}

/**
 * Exploits the bank's vulnerability (examples/bank/statement-import.ts) in a copy of the victim's next request, from a
 * forged address. The resulting signature and blocks must not lock out the victim.
 */
export async function poison({ victim, customers }: Parties, endpoint: ClientEndpoint): Promise<void> {
  const line = { date: "2026-01-01", text: `Drill B8 ${randomUUID()}`, amount: 0 };
  const statement = (metadata: unknown): object => ({ customer: customers.first, lines: [{ ...line, metadata }] });
  const attack = JSON.stringify(statement(JSON.parse('{"__proto__":{"openingBalance":1}}')));
  const fields = [`X-Forwarded-For: ${FORGED_ADDRESS}`, `Forwarded: for=${FORGED_ADDRESS}`, "Connection: close"];
  const statuses = await sendText(endpoint, requestText(endpoint, "import-statement", attack, fields));
  if (statuses !== "403") throw new Error(`an attack: 403 expected, got ${statuses || "nothing"}`);
  await expectStatus("an honest request like the attack", 200, ask(victim, "import-statement", statement({})));
}
