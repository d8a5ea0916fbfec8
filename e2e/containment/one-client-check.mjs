/**
 * Every execution server is compromised and answers the first attempt of each request of one client wrongly (drills A1, A31). The servers
 * are confirmed faulty, and the client is served and never blocked.
 */
import { strict as assert } from "node:assert";
import { check } from "../cluster/harness.mjs";
import { callUntilAnswered } from "../cluster/http.mjs";
import { redoubtJson, until } from "../cluster/place.mjs";
import { setScene, showRequest } from "../cluster/scenes.mjs";
import { newCaller } from "./poison-check.mjs";

const VICTIM = "victim";
const LIMIT_MS = 60_000;
/** The number of concurrent attacks. More would only wait for each other's workers. */
const LANES = 1;

/**
 * @param {import("../cluster/place.mjs").Place} place
 * @param {import("../cluster/http.mjs").Caller} caller a bystander
 * @param {number} attempts
 */
export function checkOneClient(place, caller, attempts) {
  const compromised = check("every execution server is replaced by a compromised one", () => setScene(place, "S2"));
  check(
    `the target of ${attempts} attacks is always served and never blocked, and the servers are blamed`,
    [compromised],
    async () => {
      const victim = await newCaller(place, caller, VICTIM);
      const startedAt = performance.now();
      let attacks = 0;
      let convicted = 0;
      let longestMs = 0;
      const counts = new Map();
      const lane = async (/** @type {number} */ counter) => {
        while (attacks < attempts) {
          attacks++;
          const askedAt = performance.now();
          const reply = await callUntilAnswered(victim, "add", { counter, amount: 1 }, { deadlineMs: LIMIT_MS });
          longestMs = Math.max(longestMs, performance.now() - askedAt);
          assert.equal(reply.status, 200, reply.text);
          const before = counts.get(counter);
          if (before !== undefined) assert.equal(reply.json.count, before + 1, "each request takes effect once");
          counts.set(counter, reply.json.count);
          if (await isConvicted(place, /** @type {string} */ (reply.headers["redoubt-request-id"]))) convicted++;
        }
      };
      await Promise.all(Array.from({ length: LANES }, (_, index) => lane(350 + index)));
      const seconds = (performance.now() - startedAt) / 1000;
      const { value } = await redoubtJson(place, ["quarantine", "list"]);
      assert.deepEqual(
        value.filter(({ client }) => client === VICTIM),
        [],
      );
      // An attack gets no verdict if its server was already killed because of another attack.
      assert.ok(convicted >= attempts / 2, `${convicted} convictions in ${attempts} attacks`);
      const bystander = await callUntilAnswered(caller, "look", { counter: 1 }, { deadlineMs: LIMIT_MS });
      assert.equal(bystander.status, 200, bystander.text);
      return `${convicted} convictions, ${(seconds / attempts).toFixed(2)} s each, the longest ${(longestMs / 1000).toFixed(1)} s`;
    },
  );
}

/**
 * @param {import("../cluster/place.mjs").Place} place
 * @param {string} requestId
 */
const isConvicted = (place, requestId) =>
  until("what became of it", 10_000, async () => {
    const { attributions, log } = await showRequest(place, requestId);
    if (attributions.some(({ guilty }) => guilty === "execution-server")) return { convicted: true };
    return log === "L2" ? { convicted: false } : undefined;
  }).then(({ convicted }) => convicted);
