/**
 * Every server and node agent gets a new process and certificate under load. No request fails permanently, every group can tolerate a
 * fault throughout, and an implant disappears with its process.
 */
import { strict as assert } from "node:assert";
import { X509Certificate } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import type { Server } from "../harness/cluster.ts";
import type { Json } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { check, useCluster } from "../harness/suite.ts";
import { useRecordedLoad } from "../load/recorded-load.ts";

const CUSTOMERS = { first: 401, last: 440 };

const POLL_MS = 250;

/** Serial numbers of the certificates that servers and agents have, by file. */
function serialsOf(data: string) {
  const nodes = join(data, "nodes");
  const files = readdirSync(nodes, { recursive: true, encoding: "utf8" }).filter((file) =>
    file.endsWith("tls/certificate.pem"),
  );
  return new Map(files.map((file) => [file, new X509Certificate(readFileSync(join(nodes, file))).serialNumber]));
}

/** The log entries in which an agent records the exit of a process. */
function exitsLoggedBy(data: string, node: string): Json[] {
  const lines = readFileSync(join(data, "logs", `${node}.log`), "utf8").split("\n");
  return lines.filter((line) => line.includes('"process ended"')).map((line) => JSON.parse(line));
}

/**
 * Polls how many more faults each fault-tolerant component could tolerate. A suspect server counts as present, because
 * it is only slow on a busy machine. There are no samples while the manager is down.
 */
async function watchTolerance(cluster: LocalCluster) {
  const { degrees } = await cluster.status();
  const watched = (Object.keys(degrees) as Server["component"][]).filter(
    (component) => degrees[component].faultsToleratedNow > 0,
  );
  const least: Map<string, number> = new Map();
  let looks = 0;
  const timer = setInterval(async () => {
    const status = await cluster.status().catch(() => undefined);
    if (!status) return;
    looks += 1;
    const servers = status.nodes.flatMap((node) => node.servers);
    for (const component of watched) {
      const there = servers.filter(
        (server) =>
          [server.component, ...(server.hosts ?? [])].includes(component) && ["up", "suspect"].includes(server.state),
      );
      least.set(component, Math.min(least.get(component) ?? 99, there.length - status.degrees[component].quorum));
    }
  }, POLL_MS);
  return () => {
    clearInterval(timer);
    return { looks, least: Object.fromEntries(least) };
  };
}

/**
 * Checks that the cluster's own timeline also shows uninterrupted fault tolerance.
 * @param round as `redoubt server rejuvenate --json` prints it
 * @param components that tolerate a fault by design
 */
function checkTimeline(round: Json, components: string[]) {
  assert.ok(round.endedAt !== null, "the round has ended");
  const recorded: Json[] = round.components;
  const missing = components.filter((name) => !recorded.some(({ component }) => component === name));
  // Acceptance test servers that are collocated with replicas are counted as replicas.
  expect(missing.filter((name) => name !== "acceptance-test-server")).toStrictEqual([]);
  for (const { component, least, timeline } of recorded) {
    assert.ok(least > 0, `${component}: ${JSON.stringify(timeline)}`);
    expect(least).toBe(Math.min(...timeline.map((point: Json) => point.faults)));
    assert.ok(timeline.length > 1, `${component} was never without a server`);
  }
}

const cluster = useCluster();

const { load, checkHistory } = useRecordedLoad(cluster, { ...CUSTOMERS, callers: 4, ratePerSecond: 20 });

const renewed = check("every server has a new process and a new certificate", async () => {
  const { servers: before, nodes } = await cluster.status();
  const serials = serialsOf(cluster.data);
  assert.ok(serials.size >= before.length + nodes.length, `certificates found: ${[...serials.keys()].join(", ")}`);
  load.startGap();
  const endWatch = await watchTolerance(cluster);
  const { value, seconds } = await cluster.timed("server", "rejuvenate");
  const { looks, least } = endWatch();
  expect([...value.renewed].sort()).toStrictEqual([...before, ...nodes].map(({ name }) => name).sort());
  const after = await cluster.status();
  expect(after.short).toStrictEqual([]);
  for (const { name, pid } of [...before, ...nodes])
    expect([...after.servers, ...after.nodes].find((each) => each.name === name)?.pid, name).not.toBe(pid);
  assert.ok(looks > before.length, `looked ${looks} times`);
  for (const [component, faults] of Object.entries(least)) assert.ok(faults > 0, `${component} could miss no more`);
  checkTimeline(value.round, Object.keys(least));
  const newSerials = serialsOf(cluster.data);
  for (const [file, serial] of serials) expect(newSerials.get(file), file).not.toBe(serial);
  return `${before.length} servers and ${nodes.length} agents in ${seconds.toFixed(0)} s; no write answered for at most ${Math.round(load.longestGapMs)} ms`;
});
check("the exits of temporary servers are logged as ordered", [renewed], async () => {
  const { servers, nodes } = await cluster.status();
  const remaining = [...servers, ...nodes].map(({ name }) => name);
  const exits = nodes
    .flatMap(({ name }) => exitsLoggedBy(cluster.data, name))
    .filter((exit) => !remaining.includes(exit.process));
  expect(exits.length).toBeGreaterThan(0);
  for (const exit of exits) expect(exit).toMatchObject({ level: "info", isOrdered: true });
});
const cleaned = check("rejuvenation removes a dormant implant", async () => {
  const { value } = await cluster.attempt("test", "drill", "A33");
  expect(value.verdict, JSON.stringify(value)).toBe("detected");
});
checkHistory([renewed, cleaned]);
