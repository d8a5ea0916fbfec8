/** A client's view of the bank: sums of balances, and a load whose effect on them is known exactly. */
import { strict as assert } from "node:assert";
import { randomUUID } from "node:crypto";
import { type Caller, callUntilAnswered, type Json, type Reply } from "../harness/http.ts";
import { pause, until } from "../harness/wait.ts";

const ANSWERS_LIMIT_MS = 30_000;

export async function balance(caller: Caller, customer: number) {
  const { status, json, text } = await callUntilAnswered(caller, "balance", { customer });
  assert.equal(status, 200, `balance of ${customer}: ${text}`);
  assert.deepEqual(Object.keys(json).sort(), ["checking", "customer", "savings"]);
  return json;
}

/** The total balance of the customers first … last, in cents. */
export async function sumOfBalances(caller: Caller, first: number, last: number) {
  let sum = 0;
  const chunk = 25;
  for (let from = first; from <= last; from += chunk) {
    const customers = Array.from({ length: Math.min(chunk, last - from + 1) }, (_, index) => from + index);
    for (const { checking, savings } of await Promise.all(customers.map((customer) => balance(caller, customer)))) {
      sum += checking + savings;
    }
  }
  return sum;
}

export interface Asked {
  key: string;
  operation: string;
  input: Json;
  /** undefined while there is none */
  reply: (Reply & { attempts: number }) | undefined;
  error?: string;
  /** by the clock of this machine */
  answeredAt?: number;
}

/** A steady load of deposits and transfers on dedicated customers. Every request is recorded with its key. */
export class Load {
  asked: Asked[] = [];
  #isOver = false;
  #ending = new AbortController();
  #running: Promise<void>;

  /** @param options `deadlineMs` is how long a request is retried */
  constructor(
    caller: Caller,
    options: { first: number; last: number; ratePerSecond: number; depositsOnly?: boolean; deadlineMs?: number },
  ) {
    this.#running = this.#run(caller, options);
  }

  async #run(
    caller: Parameters<typeof callUntilAnswered>[0],
    { first, last, ratePerSecond, depositsOnly = false, deadlineMs }: Json,
  ) {
    const underWay = new Set();
    const startedAt = performance.now();
    const count = last - first + 1;
    for (let index = 0; !this.#isOver; index++) {
      const waitMs = startedAt + (index * 1000) / ratePerSecond - performance.now();
      if (waitMs > 0) await pause(waitMs);
      const customer = first + ((index * 37) % count);
      const other = first + ((index * 37 + 11) % count);
      const amount = 1 + (index % 50);
      const isDeposit = depositsOnly || index % 2 === 0;
      const asked: Asked = {
        key: randomUUID(),
        operation: isDeposit ? "deposit" : "transfer",
        input: isDeposit ? { customer, account: "checking", amount } : { from: customer, to: other, amount },
        reply: undefined,
      };
      this.asked.push(asked);
      const call = callUntilAnswered(caller, asked.operation, asked.input, {
        idempotencyKey: asked.key,
        deadlineMs,
        signal: this.#ending.signal,
      })
        .then(
          (reply) => {
            asked.reply = reply;
            asked.answeredAt = Date.now();
          },
          (error) => {
            asked.error = error.message;
          },
        )
        .finally(() => underWay.delete(call));
      underWay.add(call);
    }
    await Promise.all(underWay);
  }

  /** Resolves when this many more requests have been answered. */
  async answers(count: number) {
    const answered = () => this.asked.filter(({ reply }) => reply !== undefined).length;
    const wanted = answered() + count;
    await until(`${count} answers`, ANSWERS_LIMIT_MS, async () => answered() >= wanted);
  }

  /** Stops sending, and resolves when every request has been answered. */
  async finish() {
    this.#isOver = true;
    await this.#running;
    return this.asked;
  }

  /** Stops sending, and abandons the requests in flight. */
  async abandon() {
    this.#isOver = true;
    this.#ending.abort();
    await this.#running;
    return this.asked;
  }
}

export const deposited = (asked: Asked[]) =>
  asked.filter(({ operation }) => operation === "deposit").reduce((sum, { input }) => sum + input.amount, 0);

/** Asserts that every request got the expected reply. */
export function assertAnswered(asked: Asked[]) {
  const bad = asked.filter(({ input, reply }) => {
    if (reply?.status !== 200) return true;
    return Object.entries(input).some(([field, value]) => reply.json?.[field] !== value);
  });
  const [first] = bad;
  assert.equal(
    bad.length,
    0,
    `${bad.length} of ${asked.length} requests not answered correctly, e.g. ${first && JSON.stringify({ ...first, reply: first.reply && { status: first.reply.status, text: first.reply.text.slice(0, 300) } })}`,
  );
}

export const repeatedCount = (asked: Asked[]) => asked.filter(({ reply }) => (reply?.attempts ?? 1) > 1).length;
