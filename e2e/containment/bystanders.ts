/**
 * Uninvolved clients for the containment tests. Each sends one request at a time to its own counter, and compares every
 * reply with the expected count.
 */
import { strict as assert } from "node:assert";
import { type Caller, callUntilAnswered } from "../harness/http.ts";

const LIMIT_MS = 60_000;

export class Bystanders {
  #isEnding = false;
  #running: Promise<void>[] = [];
  /** milliseconds */
  #latencies: number[] = [];

  start(caller: Caller, counter: number) {
    const running = this.#addSteadily(caller, counter);
    // The result is checked at the end. Until then, a failure must not abort the run.
    running.catch(() => undefined);
    this.#running.push(running);
  }

  /** @returns figures for the report; rejects with the first failure */
  async end(): Promise<string> {
    this.#isEnding = true;
    await Promise.all(this.#running);
    const latencies = this.#latencies.sort((left, right) => left - right);
    assert.ok(latencies.length > 0);
    const p50 = latencies[Math.floor(latencies.length / 2)];
    return `${latencies.length} requests, p50 ${p50?.toFixed(0)} ms, the slowest ${latencies.at(-1)?.toFixed(0)} ms`;
  }

  async #addSteadily(caller: Caller, counter: number) {
    let count = await this.#count(caller, counter);
    while (!this.#isEnding) {
      const startedAt = performance.now();
      const reply = await callUntilAnswered(caller, "add", { counter, amount: 1 }, { deadlineMs: LIMIT_MS });
      this.#latencies.push(performance.now() - startedAt);
      assert.deepEqual([reply.status, reply.json], [200, { counter, count: ++count }]);
    }
    assert.equal(await this.#count(caller, counter), count);
  }

  async #count(caller: Caller, counter: number) {
    return (await callUntilAnswered(caller, "look", { counter }, { deadlineMs: LIMIT_MS })).json.count;
  }
}
