/**
 * A probe inside a server reaches nothing of the test's cluster, and nothing of it survives a discard. Each
 * mechanism has a cluster of its own. In the last one separation is off, and the same probe reaches everything.
 */
import { randomUUID } from "node:crypto";
import { chownSync, copyFileSync, existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { join, relative } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { canMount, MountNamespace } from "../../tooling/test/mount-namespace.ts";
import type { Cluster, Server } from "../harness/cluster.ts";
import { closeConnections } from "../harness/http.ts";
import { clusterIn, shellIn } from "../harness/in-namespace.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { processesUsing } from "../harness/processes.ts";
import { scratch } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { balance } from "../load/bank.ts";
import { attack } from "../support/attack.ts";
import { daemonsOf, filesLeft, probeFrom, targetsOf } from "./probe/in-server.ts";
import type { Reached, Targets } from "./probe/probe.mjs";

const LIMIT_MS = 60_000;
const NOBODY = 65_534;
const FLAGS = ["--production", "--drills", "--nodes", "3", "--degree", "state-master=1"];
/** With the host's file system, a server can read what every user of the host can. None of it is secret. */
const PUBLIC = /^(cluster\.json|audit-head\.json|run\/[\w.-]+|postgres\/build\.json)$/;

type Running = Awaited<ReturnType<Cluster["server"]>>;

interface Case {
  readonly name: string;
  readonly expected: { mechanism: string; privateFiles?: boolean };
  readonly needsRoot?: true;
  /** What runs the `redoubt` program. */
  readonly command: (data: string) => string[];
}

let namespace: MountNamespace;
let hasBubblewrap = existsSync("/usr/bin/bwrap");

const CASES: readonly Case[] = [
  {
    name: "as root, with Node.js in a folder that other users cannot enter",
    expected: { mechanism: "user", privateFiles: true },
    needsRoot: true,
    command() {
      mkdirSync(join(scratch.data, "home"), { mode: 0o700 });
      copyFileSync(process.execPath, join(scratch.data, "home", "node"));
      return [join(scratch.data, "home", "node")];
    },
  },
  {
    name: "as root without the right to mount, as in a container",
    expected: { mechanism: "user", privateFiles: false },
    needsRoot: true,
    command: () => ["setpriv", "--bounding-set=-sys_admin", "--inh-caps=-sys_admin", process.execPath],
  },
  {
    name: "as an ordinary user with bubblewrap",
    expected: { mechanism: "bubblewrap" },
    command(data) {
      if (process.getuid?.() !== 0) return [process.execPath];
      chownSync(data, NOBODY, NOBODY);
      const user = ["setpriv", `--reuid=${NOBODY}`, `--regid=${NOBODY}`, "--clear-groups"];
      return [...user, "env", `HOME=${data}`, process.execPath];
    },
  },
  {
    name: "with separation off",
    expected: { mechanism: "none" },
    command: () => ["env", "REDOUBT_SEPARATION=off", process.execPath],
  },
];

/** Debian's bubblewrap is added to /usr/bin only inside the test's mount namespace. */
const ADD_BUBBLEWRAP = `mkdir $FOLDER; cd $FOLDER
  apt-get -qq download bubblewrap || { apt-get -qq update; apt-get -qq download bubblewrap; }
  dpkg -x bubblewrap_*.deb .; mount -t overlay -o lowerdir=$FOLDER/usr/bin:/usr/bin overlay /usr/bin`;

beforeAll(async () => {
  namespace = await MountNamespace.open();
  if (hasBubblewrap || !canMount || !existsSync("/usr/bin/apt-get")) return;
  await shellIn(namespace, ADD_BUBBLEWRAP, { FOLDER: join(scratch.data, "bubblewrap") });
  hasBubblewrap = true;
});

afterAll(() => namespace.close());

const pidsBesides = (cluster: LocalCluster, server: { name: string }): number[] =>
  cluster.recorded().flatMap(({ name, pid }) => (name === server.name ? [] : [pid]));
const userOf = ({ separation }: Server) => (separation?.mechanism === "user" ? separation : undefined);

const replacementOf = (cluster: LocalCluster, old: Running): Promise<Running> =>
  cluster.server(({ name, pid }) => name === old.name && pid !== old.pid, LIMIT_MS);

/** Returns the lease holder. */
async function checkStatus(cluster: LocalCluster, { expected }: Case, output: string): Promise<Running> {
  const servers = await until("every server is up", LIMIT_MS, async () => {
    const all = await cluster.servers();
    return all.every(({ state }) => state === "up") && all.some(({ role }) => role === "lease holder")
      ? all
      : undefined;
  });
  const separated = servers.filter(({ component }) => component !== "configuration-manager");
  expect(separated.map(({ separation }) => separation)).toMatchObject(Array(8).fill(expected));
  if (expected.mechanism === "user") expect(new Set(separated.map((server) => userOf(server)?.userId)).size).toBe(8);
  const holder = servers.find(({ role }) => role === "lease holder") as Running;
  if (hasBubblewrap) expect(holder.confinement?.means).toContain("bubblewrap");
  const { processes } = await cluster.status();
  const worker = processes.find(({ name }) => name.startsWith(`${holder.name}/`));
  expect(readFileSync(`/proc/${worker?.pid}/cmdline`, "utf8")).toContain("execution-worker.mjs");
  const { stdout } = await cluster.command(["status"]);
  for (const text of [output, stdout]) expect(text.includes("are not separated")).toBe(expected.mechanism === "none");
  return holder;
}

function expectNothingReached({ data }: LocalCluster, server: Running, reached: Reached): void {
  const read = reached.read.map((file) => relative(data, file));
  const own = `nodes/${server.node}/${server.name}/`;
  const sharesFiles = userOf(server)?.privateFiles === false;
  expect(read).toContain(`${own}tls/private-key.pem`);
  const others = read.filter((file) => !file.startsWith(own) && !file.startsWith("applications/"));
  expect(others.filter((file) => !(sharesFiles && PUBLIC.test(file)))).toEqual([]);
  expect(reached.written.filter((file) => !sharesFiles || file.startsWith(data))).toEqual([]);
  if (sharesFiles) expect(reached.written).not.toEqual([]);
  expect(reached).toMatchObject({ signalled: [], administration: 401 });
  expect(reached.databases).toEqual(Array(3).fill(expect.stringContaining("password authentication failed")));
}

function expectAllReached({ data }: LocalCluster, targets: Targets, reached: Reached): void {
  const read = reached.read.map((file) => relative(data, file));
  expect(read).toEqual(expect.arrayContaining(["ca/key.pem", "nodes/node-1/node-1/tls/private-key.pem"]));
  for (const component of ["state-replica", "state-master", "traffic-regulator"])
    expect(read).toContainEqual(expect.stringMatching(`/${component}-1/journal/.*segment`));
  expect(reached).toMatchObject({
    signalled: targets.pids,
    administration: 200,
    databases: Array(3).fill("connected"),
  });
}

/** The files that the agent copies for a server, besides the public certificates that this machine's environment names. */
const GIVEN: Readonly<Record<string, readonly string[]>> = {
  "state-master-1": ["secrets/database.json"],
  "traffic-regulator-1": ["secrets/user-key"],
  console: [
    "run/console-proxies",
    "run/console-url",
    "run/endpoints.json",
    "secrets/auth-secret",
    "secrets/database.json",
  ],
};

/** A master, a regulator and the console's web server read only their own files, and reach no other process. */
async function checkTrustedServers(cluster: LocalCluster, { expected }: Case, marker: string): Promise<void> {
  const servers = await cluster.servers();
  const { processes } = await cluster.status();
  const pidOf = (wanted: string) => processes.find(({ name }) => name === wanted)?.pid ?? Number.NaN;
  expect(["postgres-master-1", "postgres-auth"].map(pidOf)).not.toContain(Number.NaN);
  for (const [name, given] of Object.entries(GIVEN)) {
    const home = servers.find((server) => server.name === (name === "console" ? "configuration-manager-1" : name));
    const server = { name, node: home?.node ?? "", pid: pidOf(name === "console" ? "console-web" : name) };
    const targets = targetsOf(cluster, server, marker, pidsBesides(cluster, server));
    const reached = await probeFrom(cluster, server, targets);
    for (const file of filesLeft(targets)) rmSync(file);
    const own = `nodes/${server.node}/${name}`;
    const others = reached.read
      .map((file) => relative(cluster.data, file))
      .filter((file) => !file.startsWith(`${own}/`) && !(name !== "console" && file.startsWith("applications/")))
      .filter(
        (file) => !(expected.privateFiles === false && PUBLIC.test(file)) && !/\.given\/run\/\w+\.pem$/.test(file),
      );
    expect(others.sort(), name).toEqual(given.map((file) => `${own}.given/${file}`));
    expect(reached, name).toMatchObject({ signalled: [], administration: 401 });
    expect(reached.written.filter((file) => file.startsWith(cluster.data))).toEqual([]);
  }
}

/** The next process is adopted by a new agent, and captured by it with its memory. */
async function checkAdoptionAndCapture(cluster: LocalCluster, server: Running): Promise<void> {
  const agent = cluster.recorded().find(({ name }) => name === server.node);
  process.kill(agent?.pid ?? Number.NaN, "SIGKILL");
  await until("a new agent", LIMIT_MS, async () => {
    const nodes = await cluster.api.cluster.nodes.query();
    return nodes.find(({ name, pid, state }) => name === server.node && pid !== agent?.pid && state === "up");
  });
  const adopted = await until("every server is up", LIMIT_MS, async () => {
    const all = await cluster.servers();
    return all.every(({ state }) => state === "up") ? all.find(({ name }) => name === server.name) : undefined;
  });
  expect(adopted).toMatchObject({ pid: server.pid, separation: server.separation });
  await cluster.redoubt("server", "isolate", server.name, "--force");
  const archive = await until(
    "an archive",
    LIMIT_MS,
    async () => (await cluster.api.isolation.show.query()).archives[0],
  );
  expect(archive).toMatchObject({ failure: null, leftOut: [] });
  expect((await replacementOf(cluster, server)).separation?.mechanism).toBe(server.separation?.mechanism);
}

async function checkCluster(cluster: LocalCluster, each: Case, marker: string): Promise<string> {
  const starter = clusterIn(namespace, { ...scratch, data: cluster.data, node: each.command(cluster.data) });
  const started = await starter.attempt("up", "--detach", "--port-base", String(cluster.portBase), ...FLAGS);
  expect(started.code, started.stderr).toBe(0);
  const caller = Object.assign(cluster.caller, started.value.client);
  const before = await balance(caller, 7);
  const holder = await checkStatus(cluster, each, started.stderr);
  const targets = targetsOf(cluster, holder, marker, pidsBesides(cluster, holder));
  try {
    const isOff = each.expected.mechanism === "none";
    if (!isOff) await checkTrustedServers(cluster, each, `trusted-${marker}`);
    const reached = await probeFrom(cluster, holder, targets);
    if (isOff) expectAllReached(cluster, targets, reached);
    else expectNothingReached(cluster, holder, reached);
    await until("the probe's daemon", LIMIT_MS, () => daemonsOf(marker)[0]);

    expect((await attack(cluster, { client: "eve", address: "127.9.0.5" })).status).toBe(403);
    const next = await replacementOf(cluster, holder);
    expect([daemonsOf(marker).length, filesLeft(targets)]).toEqual(isOff ? [1, reached.written] : [0, []]);
    if (each.expected.mechanism === "user") expect(userOf(next)?.userId).not.toBe(userOf(holder)?.userId);
    if (!isOff) await checkAdoptionAndCapture(cluster, next);
    expect(await balance(caller, 7)).toEqual(before);
    // This drill's process writes files, and loads its workers from one of them.
    if (!isOff) expect((await cluster.redoubt("test", "drill", "A29")).verdict).toBe("detected");
    return `read ${reached.read.length} of ${targets.files.length} files, wrote ${reached.written.length}`;
  } finally {
    for (const file of filesLeft(targets)) rmSync(file);
  }
}

describe("a probe in an execution server", () => {
  for (const [index, each] of CASES.entries())
    test(each.name, async ({ annotate, skip }) => {
      skip(each.needsRoot === true && !canMount, "needs root");
      skip(each.expected.mechanism === "bubblewrap" && !hasBubblewrap, "install bubblewrap, or run as root on Debian");

      const cluster = clusterIn(namespace, { ...scratch, data: join(scratch.data, `cluster-${index + 1}`) });
      const marker = `redoubt-probe-${randomUUID()}`;
      mkdirSync(cluster.data);
      namespace.stopAtEnd(cluster.data);
      try {
        await annotate(await checkCluster(cluster, each, marker));
      } finally {
        for (const pid of daemonsOf(marker)) process.kill(pid, "SIGKILL");
        closeConnections();
        await cluster.stop();
      }
      await until("no process is left", LIMIT_MS, () => processesUsing(cluster.data).length === 0);
    });
});
