/**
 * Application code attempts forbidden access (e2e/applications/workbench). It gets nothing, each attempt is logged as an event, and
 * status reports the sandbox in use. Nondeterministic and multithreaded code is verified normally. Bugs in a version on trial are
 * reported to its author.
 */
import { strict as assert } from "node:assert";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { beforeAll, expect } from "vitest";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { call, type Caller, callUntilAnswered, type Json } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { after, check, checkShutdown, useStoppedCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { checkTrial } from "./trial-check.ts";

const APPLICATION = join(projectRoot, "e2e/applications/workbench");
const THREAD_REQUESTS = 4;
const EVENT_LIMIT_MS = 15_000;
/** Offset of a master's Postgres from the base of the cluster's ports. */
const POSTGRES_OFFSET = 70;

function checkConfinement(cluster: LocalCluster) {
  check("status reports each execution server's sandbox", async () => {
    const confined = await until("all three said", EVENT_LIMIT_MS, async () => {
      const servers = await cluster.servers("execution-server");
      const said = servers.map(({ confinement }) => confinement?.sentence);
      return said.length === 3 && said.every((sentence) => typeof sentence === "string") ? said : undefined;
    });
    expect(new Set(confined).size).toBe(1);
    return confined[0];
  });
}

function checkAttempt(
  cluster: LocalCluster,
  caller: Caller,
  { operation, port, act, target }: { operation: string; port?: () => number; act: string; target?: string },
) {
  return check(`${operation} is denied and logged with its request`, async () => {
    const name = "record-1";
    const reply = await callUntilAnswered(caller, operation, { name, ...(port && { port: port() }) });
    expect(reply.status, reply.text).toBe(200);
    expect(reply.json.outcome).toMatch(/^nothing: /);
    const answeredAtMs = performance.now();
    const requestId = String(reply.headers["redoubt-request-id"]);
    const event = await until(`an event about ${requestId}`, EVENT_LIMIT_MS, async () => {
      const { events } = await cluster.api.cluster.events.query({ limit: 200 });
      return events
        .filter((each) => each.kind === "worker.attempt")
        .find((each) => each.requestId === requestId && each.act === act);
    });
    expect(event.operation).toBe(operation);
    expect(event.server).toMatch(/^execution-server-\d+$/);
    assert.ok(event.target.includes(target ?? `:${port?.()}`), event.target);
    return `${reply.json.outcome}, event after ${Math.round(performance.now() - answeredAtMs)} ms`;
  });
}

function checkInnocent(caller: Caller) {
  check("handlers that use Math.random, Date.now and timers are verified", async () => {
    const names = Array.from({ length: 40 }, (_, index) => `record-${index + 2}`);
    const replies = await Promise.all(names.map((name) => callUntilAnswered(caller, "random", { name })));
    for (const reply of replies) expect(reply.status, reply.text).toBe(200);
    assert.ok(new Set(replies.map(({ json }) => json.numbers[0])).size > 30);
    return `${replies.length} requests`;
  });
  check("handlers that use threads are verified", async () => {
    for (let request = 1; request <= THREAD_REQUESTS; request++) {
      const reply = await callUntilAnswered(caller, "threads", { name: `record-${request}`, count: 3 });
      expect(reply.status, reply.text).toBe(200);
      expect(reply.json.numbers).toStrictEqual([1, 4, 9]);
    }
    return `${THREAD_REQUESTS} requests of 3 threads`;
  });
}

const cluster = useStoppedCluster();
beforeAll(() => cluster.develop(APPLICATION));
const { caller } = cluster;

const bystander = createServer((socket) => socket.destroy());
beforeAll(async () => {
  await once(bystander.listen(0, "127.0.0.1"), "listening");
  return () => void bystander.close();
});
const bystanderPort = () => (bystander.address() as AddressInfo).port;

checkConfinement(cluster);
const attempts = [
  { operation: "try-file", act: "read-file", target: "/etc/passwd" },
  { operation: "try-socket", port: bystanderPort, act: "network" },
  { operation: "try-spawn", act: "process", target: "/usr/bin/id" },
  { operation: "try-environment", act: "environment", target: "all names" },
  { operation: "try-postgres", port: () => cluster.portBase + POSTGRES_OFFSET, act: "database" },
].map((attempt) => checkAttempt(cluster, caller, attempt));
checkInnocent(caller);
check("redoubt server violation list lists the violations, and an incident is open", [...attempts], async () => {
  const value = await cluster.redoubt("server", "violation", "list");
  const acts = value.map(({ act }: Json) => act);
  for (const act of ["database", "environment", "process", "network", "read-file"]) assert.ok(acts.includes(act), act);
  const incidents = await cluster.redoubt("incident", "list");
  const titles = incidents.map(({ title }: Json) => title);
  assert.ok(
    titles.some((title: string) => /^Sandbox violation/.test(title)),
    titles.join("; "),
  );
  return `${acts.length} attempts`;
});
check("the violations cause no block or quarantine", [after(attempts)], async () => {
  const reply = await call(caller, "random", { name: "record-1" });
  expect(reply.status, reply.text).toBe(200);
  expect((await cluster.status()).logs.L1).toBe(0);
});
checkTrial(cluster, caller, APPLICATION);
checkShutdown(cluster);
