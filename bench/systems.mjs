/**
 * Starts and stops the systems under test, each separately and with all its child processes: a cluster, and the
 * baseline servers (bench/src/peers).
 */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, rmSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { LocalCluster } from "../e2e/harness/local-cluster.ts";
import { freePortBlock } from "../tooling/setup/ports.mjs";
import { componentsOf } from "./processes.mjs";

/**
 * @typedef {object} System
 * @property {string} url
 * @property {string} key
 * @property {import("../e2e/harness/local-cluster.ts").LocalCluster} [cluster] if it is Redoubt
 * @property {Record<string, string>} [paths] by operation, with the input's fields in braces; absent: as a cluster has them
 * @property {() => Promise<import("./processes.mjs").Components>} components as they are now
 * @property {() => Promise<void>} [settle] waits until what was answered is done as well
 * @property {() => Promise<void>} stop
 *
 * @typedef {object} Place
 * @property {string} folder that is there and empty
 * @property {number} portBase of 100 free ports for a cluster
 * @property {number} peerPortBase of 100 more for all others
 *
 * @typedef {object} Application
 * @property {string} folder
 * @property {boolean} computes its handlers do more than a few microseconds' work
 */

const path = (/** @type {string} */ relative) => fileURLToPath(new URL(relative, import.meta.url));
const BUNDLE = path("../apps/cluster/dist/bundle-command.js");
const PEERS = path("./dist/peers");

/**
 * @param {Application} application
 * @param {Place} place
 * @param {string[]} flags of `redoubt up`
 * @param {string} [checkout] of another version
 * @returns {Promise<System>}
 */
export async function startRedoubt(application, place, flags, checkout) {
  const cluster = new LocalCluster({ data: join(place.folder, "cluster"), portBase: place.portBase, checkout });
  await cluster.start(["--app", resolve(application.folder), ...flags]).catch(async (error) => {
    await cluster.stop();
    throw error;
  });
  const components = async () => componentsOf(await cluster.status());
  return { ...cluster.caller, cluster, components, stop: () => cluster.redoubt("down") };
}

/** @param {string} checkout */
export const programOf = (checkout) => join(checkout, "apps/cli/bin/redoubt.mjs");

/**
 * A cluster of another version, with that version's own example.
 * @param {string} checkout on which `npm run setup` has run
 * @param {"bank" | "conduit"} example
 * @param {Place} place
 * @param {string[]} flags of `redoubt up`
 * @returns {Promise<System>}
 */
export async function startOtherVersion(checkout, example, place, flags) {
  const own = { ...place, folder: join(place.folder, "other"), portBase: await freePortBlock() };
  mkdirSync(own.folder);
  return startRedoubt({ folder: join(checkout, "examples", example), computes: false }, own, flags, checkout);
}

/** @param {string} folder @param {string} out @returns {string} folder of the bundle */
export function bundle(folder, out) {
  const answer = JSON.parse(
    execFileSync(process.execPath, [BUNDLE, JSON.stringify({ folder, out })], { encoding: "utf8" }),
  );
  if (!answer.ok) throw new Error(`${folder}: ${JSON.stringify(answer.problems)}`);
  return join(out, answer.hash);
}

/**
 * Starts a server that prints its address in its first line, and exits when its standard input closes.
 * @param {string} name of a program in `src/peers`
 * @param {string[]} args
 * @param {string} [component] its name in the JSON results
 * @returns {Promise<System>}
 */
async function startPeer(name, args, component = name) {
  const child = spawn(process.execPath, [join(PEERS, `${name}.js`), ...args], { stdio: ["pipe", "pipe", "inherit"] });
  const exited = once(child, "exit");
  const stop = async () => {
    child.stdin.end();
    await exited;
  };
  try {
    const { value, done } = await createInterface({ input: child.stdout })[Symbol.asyncIterator]().next();
    if (done) throw new Error(`${name} did not start`);
    const { url, pid, paths } = JSON.parse(value);
    return { url, key: "none", paths, components: async () => new Map([[pid, component]]), stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

/** One process; where handlers compute, with a thread for each core. @param {Application} application @param {Place} place */
export const startPlain = ({ folder, computes }, place) =>
  startPeer("unprotected-server", [
    bundle(folder, join(place.folder, "bundles")),
    String(place.peerPortBase),
    String(computes ? availableParallelism() : 0),
  ]);

/** The unchecked baseline: a request passes through five processes that check nothing. @param {Application} application @param {Place} place */
export const startBare = ({ folder, computes }, place) =>
  startPeer(
    "unchecked-baseline",
    [
      ...[bundle(folder, join(place.folder, "bundles")), place.folder, String(computes ? availableParallelism() : 0)],
      ...Array.from({ length: 6 }, (_, index) => String(place.peerPortBase + 30 + index)),
    ],
    "bare-way",
  );

/** Four replicas that execute every request, in one order. @param {Application} application @param {Place} place */
export const startOrdered = ({ folder }, place) =>
  startPeer("ordered-group", [
    bundle(folder, join(place.folder, "bundles")),
    ...Array.from({ length: 6 }, (_, index) => String(place.peerPortBase + index)),
  ]);

/** @param {import("./fetch-peers.mjs").Peer} peer @returns {import("./session.mjs").Start} */
export const startEtcd =
  ({ program }) =>
  ({ folder }, place) =>
    startPeer("etcd-server", [
      ...[bundle(folder, join(place.folder, "bundles")), program, join(place.folder, "etcd")],
      ...Array.from({ length: 7 }, (_, index) => String(place.peerPortBase + 20 + index)),
    ]);

/** @param {import("./fetch-peers.mjs").Peer} peer @returns {import("./session.mjs").Start} */
export const startRestate =
  ({ program, folder: sdk }) =>
  async ({ folder }, place) => {
    const ports = Array.from({ length: 4 }, (_, index) => place.peerPortBase + 10 + index);
    const system = await startPeer("restate-server", [
      ...[bundle(folder, join(place.folder, "bundles")), program, sdk, join(place.folder, "restate")],
      ...ports.map(String),
    ]);
    return { ...system, settle: () => untilIdle(`http://127.0.0.1:${ports[1]}`) };
  };

/** @param {import("./fetch-peers.mjs").Peer} peer @param {string} program @returns {import("./session.mjs").Start} */
export const startExpress =
  ({ folder }, program = "express-conduit") =>
  (_, place) =>
    startPeer(program, [
      ...[folder, join(place.folder, "postgres")],
      ...[40, 41].map((offset) => String(place.peerPortBase + offset)),
    ]);

/** Restate answers before the message with the money has arrived. @param {string} administration */
async function untilIdle(administration) {
  const body = JSON.stringify({ query: "SELECT id FROM sys_invocation_status WHERE status <> 'completed' LIMIT 1" });
  const headers = { accept: "application/json", "content-type": "application/json" };
  for (;;) {
    const answer = await fetch(`${administration}/query`, { method: "POST", headers, body });
    if (!answer.ok) throw new Error(`restate: ${await answer.text()}`);
    const { rows } = /** @type {{ rows: unknown[] }} */ (await answer.json());
    if (rows.length === 0) return;
    await pause(100);
  }
}

/** @param {Application} application @param {Place} place @returns {Promise<System>} */
export async function startPostgres({ folder }, place) {
  const data = join(place.folder, "postgres-pair");
  const ports = [1, 2, 3].map((offset) => String(place.peerPortBase + offset));
  const system = await startPeer("postgres-server", [bundle(folder, join(place.folder, "bundles")), data, ...ports]);
  return {
    ...system,
    async stop() {
      await system.stop();
      rmSync(data, { recursive: true, force: true });
    },
  };
}
