/**
 * Every execution server is compromised and answers the first attempt of each request of one client wrongly (drills A1, A31). The servers
 * are confirmed faulty, and the client is served and never blocked.
 */
import { strict as assert } from "node:assert";
import { expect } from "vitest";
import { type Caller, callUntilAnswered } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { check } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { newCaller, setScene } from "./steps.ts";

const VICTIM = "victim";
const LIMIT_MS = 60_000;
/** The number of concurrent attacks. More would only wait for each other's workers. */
const LANES = 1;

/** @param caller a bystander */
export function checkOneClient(cluster: LocalCluster, caller: Caller, attempts: number) {
  const compromised = check("every execution server is replaced by a compromised one", () => setScene(cluster, "S2"));
  check(
    `the target of ${attempts} attacks is always served and never blocked, and the servers are blamed`,
    [compromised],
    async () => {
      const victim = await newCaller(cluster, VICTIM);
      const startedAt = performance.now();
      let attacks = 0;
      let convicted = 0;
      let longestMs = 0;
      const counts = new Map();
      const lane = async (counter: number) => {
        while (attacks < attempts) {
          attacks++;
          const askedAt = performance.now();
          const reply = await callUntilAnswered(victim, "add", { counter, amount: 1 }, { deadlineMs: LIMIT_MS });
          longestMs = Math.max(longestMs, performance.now() - askedAt);
          expect(reply.status, reply.text).toBe(200);
          const before = counts.get(counter);
          if (before !== undefined) expect(reply.json.count, "each request takes effect once").toBe(before + 1);
          counts.set(counter, reply.json.count);
          if (await isConvicted(cluster, reply.headers["redoubt-request-id"] as string)) convicted++;
        }
      };
      await Promise.all(Array.from({ length: LANES }, (_, index) => lane(350 + index)));
      const seconds = (performance.now() - startedAt) / 1000;
      const value = await cluster.quarantine();
      expect(value.filter(({ client }) => client === VICTIM)).toStrictEqual([]);
      // An attack gets no verdict if its server was already killed because of another attack.
      assert.ok(convicted >= attempts / 2, `${convicted} convictions in ${attempts} attacks`);
      const bystander = await callUntilAnswered(caller, "look", { counter: 1 }, { deadlineMs: LIMIT_MS });
      expect(bystander.status, bystander.text).toBe(200);
      return `${convicted} convictions, ${(seconds / attempts).toFixed(2)} s each, the longest ${(longestMs / 1000).toFixed(1)} s`;
    },
  );
}

const isConvicted = (cluster: LocalCluster, requestId: string) =>
  until("what became of it", 10_000, async () => {
    const { attributions, log } = await cluster.api.requests.show.query({ requestId });
    if (attributions.some(({ guilty }) => guilty === "execution-server")) return { convicted: true };
    return log === "L2" ? { convicted: false } : undefined;
  }).then(({ convicted }) => convicted);
