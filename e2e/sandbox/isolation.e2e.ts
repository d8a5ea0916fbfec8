/**
 * A compromised execution server is isolated. The archive has what the intruder left on disk and in memory but no private key, and a
 * clean server replaces it. Then a replica is isolated manually under load.
 */
import { strict as assert } from "node:assert";
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect } from "vitest";
import type { Server } from "../harness/cluster.ts";
import { call, type Json } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { check, checkShutdown, useCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { balance } from "../load/bank.ts";
import { attack, reworded } from "../support/attack.ts";

const IMPLANT = "#!/bin/sh\n# left by an intruder\n";
const WORDS = "seen by the intruder 5d0e7c";
const ISOLATED_LIMIT_MS = 120_000;
const CUSTOMER = 21;

/** The folder of each execution server, by name. */
function foldersOf(data: string) {
  const nodes = join(data, "nodes");
  const found = readdirSync(nodes).flatMap((node) =>
    readdirSync(join(nodes, node))
      .filter((name) => name.startsWith("execution-server-"))
      .map((name) => [name, join(nodes, node, name)] as const),
  );
  return new Map(found);
}

/** Saves and opens an archive. */
async function exported(cluster: LocalCluster, archiveId: string) {
  const file = join(cluster.data, `${archiveId}.tar.gz`);
  const value = await cluster.redoubt("server", "archive", "export", archiveId, file);
  expect(createHash("sha256").update(readFileSync(file)).digest("hex")).toBe(value.sha256);
  const folder = join(cluster.data, "opened");
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder);
  execFileSync("tar", ["-xzf", file, "-C", folder]);
  execFileSync("sha256sum", ["--check", "--strict", "--quiet", "SHA256SUMS"], { cwd: folder });
  const names = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  return new Map(names.map((entry) => [entry.name, readFileSync(join(entry.parentPath, entry.name))]));
}

const cluster = useCluster();
const { caller } = cluster;

let folders: ReturnType<typeof foldersOf>;
let before: Server[] = [];
const keys: string[] = [];
beforeAll(async () => {
  folders = foldersOf(cluster.data);
  before = await cluster.servers();
  for (const folder of folders.values()) {
    writeFileSync(join(folder, "implant.sh"), IMPLANT);
    for (const name of ["private-key.pem", "evidence-key.pem"])
      keys.push(
        ...readFileSync(join(folder, "tls", name), "utf8")
          .split("\n")
          .filter((line) => /^[\w+/]{40}/.test(line)),
      );
  }
});
let archive: Json;

const archived = check("the policy isolates a compromised server", async () => {
  await cluster.redoubt("server", "archive", "policy", "--set", "isolate");
  const { status: code } = await attack(cluster, {
    client: "eve",
    address: "127.9.0.5",
    body: reworded(WORDS),
  });
  expect(code).toBe(403);
  archive = await until("an archive", ISOLATED_LIMIT_MS, async () => {
    const { underWay, archives } = await cluster.api.isolation.show.query();
    return underWay.length === 0 && archives[0];
  });
  expect((await cluster.redoubt("server", "archive", "list")).archives[0].archiveId).toBe(archive.archiveId);
  expect({ by: archive.by, failure: archive.failure, leftOut: archive.leftOut }).toStrictEqual({
    by: "policy",
    failure: null,
    leftOut: [],
  });
  return `${archive.server}: ${(archive.memoryBytes / 1e6).toFixed(0)} MB of memory, ${(archive.bytes / 1e6).toFixed(0)} MB kept`;
});
check("the archive has the intruder's traces and no private key", [archived], async () => {
  const files = await exported(cluster, archive.archiveId);
  expect(files.get("implant.sh")?.toString()).toBe(IMPLANT);
  const memory = [...files].filter(([name]) => name.endsWith(".core"));
  const found = memory.filter(([, bytes]) => bytes.includes(WORDS)).map(([name]) => name);
  assert.ok(found.length > 0, `in none of ${memory.map(([name]) => name).join(", ")}`);
  assert.ok(keys.length > 0);
  for (const [name, bytes] of files) for (const key of keys) assert.ok(!bytes.includes(key), `a key in ${name}`);
  return `${files.size} files; the words are in ${found.join(", ")}`;
});
check("a clean server replaces it", [archived], async () => {
  const { server } = archive;
  const old = before.find(({ name }) => name === server);
  await cluster.server(({ name, pid }) => name === server && pid !== old?.pid);
  assert.ok(!existsSync(join(folders.get(server) as string, "implant.sh")), "the implant is gone");
  await balance(caller, CUSTOMER);
});
check("a replica is isolated manually under load", async () => {
  const isolated = cluster.timed("server", "isolate", "state-replica-2", "--reason", "a closer look");
  let isOver = false;
  void isolated.finally(() => (isOver = true)).catch(() => undefined);
  let answered = 0;
  while (!isOver) {
    const reply = await call(caller, "deposit", { customer: CUSTOMER, account: "checking", amount: 1 });
    expect(reply.status, reply.text).toBe(200);
    answered += 1;
  }
  const { value, seconds } = await isolated;
  expect(value.failure).toBe(null);
  const files = await exported(cluster, value.archiveId);
  assert.ok(
    [...files.keys()].some((name) => name.endsWith(".segment")),
    "its journal is there",
  );
  return `after ${seconds.toFixed(1)} s; ${answered} requests answered meanwhile`;
});
check("isolating a server that holds cluster keys is refused", async () => {
  const { code } = await cluster.command(["server", "isolate", "state-master-1"]);
  expect(code).toBe(1);
});
checkShutdown(cluster);
