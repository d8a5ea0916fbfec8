/**
 * Application code attempts forbidden access (e2e/applications/workbench). It gets nothing, each attempt is logged as an event, and
 * status reports the sandbox in use. Nondeterministic and multithreaded code is verified normally. Bugs in a version on trial are
 * reported to its author.
 */
import { strict as assert } from "node:assert";
import { once } from "node:events";
import { createServer } from "node:net";
import { join } from "node:path";
import { beforeAll } from "vitest";
import { ask, soon } from "../torture/administration.mjs";
import { checkTrial } from "./trial-check.mjs";
import { serversOf, status } from "../cluster/cluster.mjs";
import { after, check, checkFirstStart, checkShutdown, useCluster } from "../cluster/harness.mjs";
import { call, callUntilAnswered } from "../cluster/http.mjs";
import { projectRoot, redoubtJson } from "../cluster/place.mjs";

/** @typedef {import("../cluster/place.mjs").Place} Place */
/** @typedef {import("../cluster/http.mjs").Caller} Caller */

const APPLICATION = join(projectRoot, "e2e/applications/workbench");
const THREAD_REQUESTS = 4;
const EVENT_LIMIT_MS = 15_000;
/** Offset of a master's Postgres from the base of the cluster's ports. */
const POSTGRES_OFFSET = 70;

/** @param {Place} place */
function checkConfinement(place) {
  check("status reports each execution server's sandbox", async () => {
    const confined = await soon("all three said", EVENT_LIMIT_MS, async () => {
      const servers = serversOf(await status(place)).filter(({ component }) => component === "execution-server");
      const said = servers.map((/** @type {any} */ { confinement }) => confinement?.sentence);
      return said.length === 3 && said.every((sentence) => typeof sentence === "string") ? said : undefined;
    });
    assert.equal(new Set(confined).size, 1);
    return confined[0];
  });
}

/**
 * @param {Place} place
 * @param {Caller} caller
 * @param {{ operation: string, port?: () => number, act: string, target?: string }} attempt
 */
function checkAttempt(place, caller, { operation, port, act, target }) {
  return check(`${operation} is denied and logged with its request`, async () => {
    const name = "record-1";
    const reply = await callUntilAnswered(caller, operation, { name, ...(port && { port: port() }) });
    assert.equal(reply.status, 200, reply.text);
    assert.match(reply.json.outcome, /^nothing: /);
    const answeredAtMs = performance.now();
    const requestId = String(reply.headers["redoubt-request-id"]);
    const event = await soon(`an event about ${requestId}`, EVENT_LIMIT_MS, async () => {
      const { events } = await ask(place, "cluster.events", { limit: 200 });
      return events.find(
        (/** @type {any} */ each) => each.kind === "worker.attempt" && each.requestId === requestId && each.act === act,
      );
    });
    assert.equal(event.operation, operation);
    assert.match(event.server, /^execution-server-\d+$/);
    assert.ok(event.target.includes(target ?? `:${port?.()}`), event.target);
    return `${reply.json.outcome}, event after ${Math.round(performance.now() - answeredAtMs)} ms`;
  });
}

/** @param {Caller} caller */
function checkInnocent(caller) {
  check("handlers that use Math.random, Date.now and timers are verified", async () => {
    const names = Array.from({ length: 40 }, (_, index) => `record-${index + 2}`);
    const replies = await Promise.all(names.map((name) => callUntilAnswered(caller, "random", { name })));
    for (const reply of replies) assert.equal(reply.status, 200, reply.text);
    assert.ok(new Set(replies.map(({ json }) => json.numbers[0])).size > 30);
    return `${replies.length} requests`;
  });
  check("handlers that use threads are verified", async () => {
    for (let request = 1; request <= THREAD_REQUESTS; request++) {
      const reply = await callUntilAnswered(caller, "threads", { name: `record-${request}`, count: 3 });
      assert.equal(reply.status, 200, reply.text);
      assert.deepEqual(reply.json.numbers, [1, 4, 9]);
    }
    return `${THREAD_REQUESTS} requests of 3 threads`;
  });
}

const cluster = useCluster(["--app", APPLICATION]);
const { place, caller } = cluster;

const bystander = createServer((socket) => socket.destroy());
beforeAll(async () => {
  await once(bystander.listen(0, "127.0.0.1"), "listening");
  return () => void bystander.close();
});
const bystanderPort = () => /** @type {import("node:net").AddressInfo} */ (bystander.address()).port;

checkFirstStart(cluster);
checkConfinement(place);
const attempts = [
  { operation: "try-file", act: "read-file", target: "/etc/passwd" },
  { operation: "try-socket", port: bystanderPort, act: "network" },
  { operation: "try-spawn", act: "process", target: "/usr/bin/id" },
  { operation: "try-environment", act: "environment", target: "all names" },
  { operation: "try-postgres", port: () => place.portBase + POSTGRES_OFFSET, act: "database" },
].map((attempt) => checkAttempt(place, caller, attempt));
checkInnocent(caller);
check("redoubt attempts lists the violations, and an incident is open", [...attempts], async () => {
  const { value } = await redoubtJson(place, ["attempts"]);
  const acts = value.map((/** @type {any} */ { act }) => act);
  for (const act of ["database", "environment", "process", "network", "read-file"]) assert.ok(acts.includes(act), act);
  const { value: incidents } = await redoubtJson(place, ["incidents"]);
  const titles = incidents.map((/** @type {any} */ { title }) => title);
  assert.ok(
    titles.some((/** @type {string} */ title) => /^Sandbox violation/.test(title)),
    titles.join("; "),
  );
  return `${acts.length} attempts`;
});
check("the violations cause no block or quarantine", [after(attempts)], async () => {
  const reply = await call(caller, "random", { name: "record-1" });
  assert.equal(reply.status, 200, reply.text);
  assert.equal((await status(place)).logs.L1, 0);
});
checkTrial(place, caller, APPLICATION);
checkShutdown(cluster);
