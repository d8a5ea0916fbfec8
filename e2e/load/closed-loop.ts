/**
 * Closed-loop clients: each has one request in flight and retries it with the same key until it gets a definite answer.
 * Every request is recorded with its times, for the history check.
 */
import { randomUUID } from "node:crypto";
import { driveLoad } from "@redoubt/client";
import { type Caller, callUntilAnswered } from "../harness/http.ts";
import { pause, until } from "../harness/wait.ts";
import type { Operation } from "./history.ts";

const ANSWER_LIMIT_MS = 180_000;
/** Every fifth request goes to one of this many hot customers, to cause contention. */
const CROWDED = 6;
const AMOUNT_MAX = 5_000;

export class Load {
  /** Answered since the last `take`. */
  #operations: Operation[] = [];
  /** Requests that got no definite answer in time. */
  unanswered: string[] = [];
  /** Answers that no honest client of this bank should get. */
  harmed: string[] = [];
  /** When and why a request had to be sent again. */
  refusals: string[] = [];
  answered = 0;
  repeated = 0;
  /** When the last answer to a write came, and the longest time without one since `startGap`. */
  #lastAnswerAtMs = performance.now();
  #longestGapMs = 0;
  #isAsking = false;
  #running = Promise.resolve(0);
  #options;
  caller: Caller;

  constructor(
    caller: Caller,
    options: { first: number; last: number; callers: number; ratePerSecond: number; random: () => number },
  ) {
    this.caller = caller;
    this.#options = options;
  }

  start() {
    this.#isAsking = true;
    this.#lastAnswerAtMs = performance.now();
    const isOver = () => !this.#isAsking;
    this.#running = driveLoad({ kind: "closed", ...this.#options }, isOver, (call) => this.#ask(call.scheduledAt));
  }

  /** Stops sending; resolves when every request in flight has been answered. */
  async drain() {
    this.#isAsking = false;
    await this.#running;
  }

  /** Resolves when so many more requests have been answered. */
  async answers(count: number, limitMs: number) {
    const wanted = this.answered + count;
    await until(`${count} answers`, limitMs, async () => this.answered >= wanted);
  }

  /** The requests answered since the previous call. */
  take() {
    const operations = this.#operations;
    this.#operations = [];
    return operations;
  }

  startGap() {
    this.#longestGapMs = 0;
  }

  /** Longest time without a write's answer since `startGap`, in milliseconds. */
  get longestGapMs() {
    return Math.max(this.#longestGapMs, performance.now() - this.#lastAnswerAtMs);
  }

  /** Each caller sends its share of the rate at most. */
  async #ask(startedAtMs: number) {
    await this.#askOnce();
    const restMs = (1000 * this.#options.callers) / this.#options.ratePerSecond - (performance.now() - startedAtMs);
    if (restMs > 0) await pause(restMs);
  }

  async #askOnce() {
    const { operation, input } = this.#draw();
    const invokedAtMs = performance.now();
    try {
      const reply = await callUntilAnswered(this.caller, operation, input, {
        idempotencyKey: randomUUID(),
        deadlineMs: ANSWER_LIMIT_MS,
        onRetry: (cause) => this.refusals.push(`${new Date().toISOString()} ${cause}`),
      });
      this.answered++;
      if (reply.attempts > 1) this.repeated++;
      const completedAtMs = performance.now();
      if (operation !== "balance") this.#noteAnswer(completedAtMs);
      const requestId = String(reply.headers["redoubt-request-id"]);
      if (reply.status !== 200 && reply.status !== 422) {
        this.harmed.push(`${operation} ${JSON.stringify(input)}: ${reply.status} ${reply.text.slice(0, 200)}`);
      }
      this.#operations.push({
        requestId,
        operation,
        input,
        invokedAtMs,
        completedAtMs,
        status: reply.status,
        body: reply.json,
      });
    } catch (error) {
      this.unanswered.push((error as Error).message);
    }
  }

  #noteAnswer(atMs: number) {
    this.#longestGapMs = Math.max(this.#longestGapMs, atMs - this.#lastAnswerAtMs);
    this.#lastAnswerAtMs = atMs;
  }

  #draw() {
    const { first, last, random } = this.#options;
    const customer = () => first + Math.floor(random() * (random() < 0.2 ? CROWDED : last - first + 1));
    const amount = 1 + Math.floor(random() * AMOUNT_MAX);
    const kind = random();
    if (kind < 0.2) return { operation: "balance", input: { customer: customer() } };
    if (kind < 0.55) {
      const account = random() < 0.5 ? "checking" : "savings";
      return { operation: "deposit", input: { customer: customer(), account, amount } };
    }
    if (kind < 0.7) return { operation: "write-check", input: { customer: customer(), amount } };
    const from = customer();
    const other = customer();
    const to = other === from ? (from === last ? first : from + 1) : other;
    return { operation: "transfer", input: { from, to, amount } };
  }
}
