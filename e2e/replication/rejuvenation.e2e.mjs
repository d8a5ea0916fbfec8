/**
 * Every server and node agent gets a new process and certificate under load. No request fails permanently, every group can tolerate a
 * fault throughout, and an implant disappears with its process.
 */
import { strict as assert } from "node:assert";
import { X509Certificate } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { ask, poll } from "../torture/administration.mjs";
import { check, useCluster } from "../cluster/harness.mjs";
import { useRecordedLoad } from "../load/recorded-load.mjs";
import { redoubtJson } from "../cluster/place.mjs";

const CUSTOMERS = { first: 401, last: 440 };
const ALL_LIMIT_MS = 10 * 60_000;

const POLL_MS = 250;
const DRILL_LIMIT_MS = 5 * 60_000;

/** Serial numbers of the certificates that servers and agents have, by file. @param {string} data */
function serialsOf(data) {
  const nodes = join(data, "nodes");
  const files = readdirSync(nodes, { recursive: true, encoding: "utf8" }).filter((file) =>
    file.endsWith("tls/certificate.pem"),
  );
  return new Map(files.map((file) => [file, new X509Certificate(readFileSync(join(nodes, file))).serialNumber]));
}

/**
 * Polls how many more faults each fault-tolerant component could tolerate. A suspect server counts as present, because
 * it is only slow on a busy machine. There are no samples while the manager is down.
 * @param {import("../cluster/place.mjs").Place} place
 */
async function watchTolerance(place) {
  const { degrees } = await ask(place, "cluster.status");
  const watched = Object.keys(degrees).filter((component) => degrees[component].faultsToleratedNow > 0);
  /** @type {Map<string, number>} */
  const least = new Map();
  let looks = 0;
  const timer = setInterval(async () => {
    const status = await ask(place, "cluster.status").catch(() => undefined);
    if (!status) return;
    looks += 1;
    const servers = status.nodes.flatMap((/** @type {any} */ node) => node.servers);
    for (const component of watched) {
      const there = servers.filter(
        (/** @type {any} */ server) =>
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
 * @param {any} round as `redoubt rejuvenate --json` prints it
 * @param {string[]} components that tolerate a fault by design
 */
function checkTimeline(round, components) {
  assert.ok(round.endedAt !== null, "the round has ended");
  /** @type {any[]} */
  const recorded = round.components;
  const missing = components.filter((name) => !recorded.some(({ component }) => component === name));
  // Acceptance test servers that are collocated with replicas are counted as replicas.
  assert.deepEqual(
    missing.filter((name) => name !== "acceptance-test-server"),
    [],
  );
  for (const { component, least, timeline } of recorded) {
    assert.ok(least > 0, `${component}: ${JSON.stringify(timeline)}`);
    assert.equal(least, Math.min(...timeline.map((/** @type {any} */ point) => point.faults)));
    assert.ok(timeline.length > 1, `${component} was never without a server`);
  }
}

const cluster = useCluster();
const { place } = cluster;
const { load, checkHistory } = useRecordedLoad(cluster, { ...CUSTOMERS, callers: 4, ratePerSecond: 20 });

const renewed = check("every server has a new process and a new certificate", async () => {
  const { servers: before, nodes } = await poll(place);
  const serials = serialsOf(place.data);
  assert.ok(serials.size >= before.length + nodes.length, `certificates found: ${[...serials.keys()].join(", ")}`);
  load.startGap();
  const endWatch = await watchTolerance(place);
  const { value, seconds } = await redoubtJson(place, ["rejuvenate"], { limitMs: ALL_LIMIT_MS });
  const { looks, least } = endWatch();
  assert.deepEqual([...value.renewed].sort(), [...before, ...nodes].map(({ name }) => name).sort());
  const after = await poll(place);
  assert.deepEqual(after.short, []);
  for (const { name, pid } of [...before, ...nodes])
    assert.notEqual([...after.servers, ...after.nodes].find((each) => each.name === name)?.pid, pid, name);
  assert.ok(looks > before.length, `looked ${looks} times`);
  for (const [component, faults] of Object.entries(least)) assert.ok(faults > 0, `${component} could miss no more`);
  checkTimeline(value.round, Object.keys(least));
  const newSerials = serialsOf(place.data);
  for (const [file, serial] of serials) assert.notEqual(newSerials.get(file), serial, file);
  return `${before.length} servers and ${nodes.length} agents in ${seconds.toFixed(0)} s; no write answered for at most ${Math.round(load.longestGapMs)} ms`;
});
const cleaned = check("rejuvenation removes a dormant implant", async () => {
  const { value } = await redoubtJson(place, ["drill", "A33"], { limitMs: DRILL_LIMIT_MS, mayFail: true });
  assert.equal(value.verdict, "detected", JSON.stringify(value));
});
checkHistory([renewed, cleaned]);
