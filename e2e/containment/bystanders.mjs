/**
 * Uninvolved clients for the containment tests. Each sends one request at a time to its own counter, and compares every
 * reply with the expected count.
 */
import { strict as assert } from "node:assert";
import { callUntilAnswered } from "../cluster/http.mjs";

/** @typedef {import("../cluster/http.mjs").Caller} Caller */

const LIMIT_MS = 60_000;

export class Bystanders {
  #isEnding = false;
  /** @type {Promise<void>[]} */
  #running = [];
  /** @type {number[]} milliseconds */
  #latencies = [];

  /**
   * @param {Caller} caller
   * @param {number} counter
   */
  start(caller, counter) {
    const running = this.#addSteadily(caller, counter);
    // The result is checked at the end. Until then, a failure must not abort the run.
    running.catch(() => undefined);
    this.#running.push(running);
  }

  /** @returns {Promise<string>} figures for the report; rejects with the first failure */
  async end() {
    this.#isEnding = true;
    await Promise.all(this.#running);
    const latencies = this.#latencies.sort((left, right) => left - right);
    assert.ok(latencies.length > 0);
    const p50 = latencies[Math.floor(latencies.length / 2)];
    return `${latencies.length} requests, p50 ${p50?.toFixed(0)} ms, the slowest ${latencies.at(-1)?.toFixed(0)} ms`;
  }

  /**
   * @param {Caller} caller
   * @param {number} counter
   */
  async #addSteadily(caller, counter) {
    let count = await this.#count(caller, counter);
    while (!this.#isEnding) {
      const startedAt = performance.now();
      const reply = await callUntilAnswered(caller, "add", { counter, amount: 1 }, { deadlineMs: LIMIT_MS });
      this.#latencies.push(performance.now() - startedAt);
      assert.deepEqual([reply.status, reply.json], [200, { counter, count: ++count }]);
    }
    assert.equal(await this.#count(caller, counter), count);
  }

  /**
   * @param {Caller} caller
   * @param {number} counter
   */
  async #count(caller, counter) {
    return (await callUntilAnswered(caller, "look", { counter }, { deadlineMs: LIMIT_MS })).json.count;
  }
}
