/**
 * A handler hangs, and a whole execution server is frozen. The server is detected at the operation's deadline and replaced, and its other
 * requests run elsewhere.
 */
import { strict as assert } from "node:assert";
import { isAlive, serversOf, status } from "../cluster/cluster.mjs";
import { check } from "../cluster/harness.mjs";
import { callUntilAnswered } from "../cluster/http.mjs";
import { until } from "../cluster/place.mjs";
import { newestEvents, showRequest } from "../cluster/scenes.mjs";
import { newCaller } from "./poison-check.mjs";

/** The deadline of `hang` in the contract. */
const DEADLINE_MS = 1_000;
const TOLERANCE = 0.1;
/** Time for the node agent to report the process's CPU use, and for the event to reach the feed. */
const REPORTED_MS = 750;
/** The replicas of an idle cluster are probed this long before a missed deadline counts. */
const PROBED_MS = 500;
/** On a busy machine, an inconclusive probe is repeated after half of the elapsed time. */
const SECOND_CHECK = 1.5;

/**
 * @param {import("../cluster/place.mjs").Place} place
 * @param {import("../cluster/http.mjs").Caller} caller
 */
export function checkHang(place, caller) {
  check(`a hung handler is detected at its deadline of ${DEADLINE_MS} ms`, async () => {
    const hanging = { ...(await newCaller(place, caller, "hangs")), localAddress: "127.9.0.13" };
    const askedAt = Date.now();
    const answer = callUntilAnswered(hanging, "hang", { counter: 398 }, { deadlineMs: 60_000 });
    const event = await discardAfter(place, askedAt);
    const reply = await answer;
    assert.equal(reply.status, 403, reply.text);
    const foundAfter = await firstLasted(place, /** @type {string} */ (reply.headers["redoubt-request-id"]));
    assert.ok(foundAfter >= DEADLINE_MS * (1 - TOLERANCE), `found after ${foundAfter} ms`);
    assert.ok(foundAfter <= DEADLINE_MS + REPORTED_MS, `found after ${foundAfter} ms`);
    return `found after ${foundAfter} ms: ${event.cause}`;
  });
  check(
    "a frozen execution server is detected at the deadline and replaced, and its requests are answered",
    async () => {
      const holder = await until("a holder of the leases", 20_000, async () =>
        serversOf(await status(place)).find(
          ({ component, role, pid, state }) =>
            component === "execution-server" && role === "lease holder" && pid !== null && state === "up",
        ),
      );
      const pid = /** @type {number} */ (holder.pid);
      process.kill(pid, "SIGSTOP");
      const askedAt = Date.now();
      const replies = await Promise.all(
        Array.from({ length: 20 }, (_, index) =>
          callUntilAnswered(caller, "add", { counter: 300 + index, amount: 1 }, { deadlineMs: 30_000 }),
        ),
      );
      const servedAfter = Date.now() - askedAt;
      const event = await discardAfter(place, askedAt);
      const foundAfter = Date.parse(event.at) - askedAt;
      assert.equal(event.server, holder.name);
      // The timeout adapts to recent latencies, and the cause states its value.
      const [, limitMs] = event.cause.match(/no change within (\d+) ms, and its process was stopped/) ?? [];
      const detail = `found after ${foundAfter} ms: ${event.cause}`;
      assert.ok(
        foundAfter >= Number(limitMs) && foundAfter <= SECOND_CHECK * Number(limitMs) + PROBED_MS + REPORTED_MS,
        detail,
      );
      for (const reply of replies) assert.equal(reply.status, 200, reply.text);
      await until(`pid ${pid} gone and ${holder.name} replaced`, 15_000, async () => {
        const now = serversOf(await status(place)).find(({ name }) => name === holder.name);
        return !isAlive(pid) && now?.state === "up" && now.pid !== null && now.pid !== pid ? true : undefined;
      });
      return `found after ${foundAfter} ms, all answered after ${servedAfter} ms`;
    },
  );
}

/**
 * @param {import("../cluster/place.mjs").Place} place
 * @param {string} requestId
 * @returns {Promise<number>} milliseconds from its first dispatch until it was found to have failed
 */
const firstLasted = (place, requestId) =>
  until(
    "the evidence",
    10_000,
    async () => (await showRequest(place, requestId)).attributions[0]?.evidence.runs[0]?.lastedMs,
  );

/**
 * @param {import("../cluster/place.mjs").Place} place
 * @param {number} since milliseconds since 1970
 */
const discardAfter = (place, since) =>
  until("a discarded server", 20_000, async () =>
    (await newestEvents(place)).find(({ kind, at }) => kind === "server.discarded" && Date.parse(at) >= since),
  );
