/**
 * A compromised execution server is isolated. The archive has what the intruder left on disk and in memory but no private key, and a
 * clean server replaces it. Then a replica is isolated manually under load.
 */
import { strict as assert } from "node:assert";
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll } from "vitest";
import { attack, reworded } from "../support/attack.mjs";
import { balance } from "../load/bank.mjs";
import { serversOf, status } from "../cluster/cluster.mjs";
import { check, checkFirstStart, checkShutdown, useCluster } from "../cluster/harness.mjs";
import { call } from "../cluster/http.mjs";
import { redoubt, redoubtJson, until } from "../cluster/place.mjs";

const IMPLANT = "#!/bin/sh\n# left by an intruder\n";
const WORDS = "seen by the intruder 5d0e7c";
const ISOLATED_LIMIT_MS = 120_000;
const CUSTOMER = 21;

/** The folder of each execution server, by name. @param {string} data */
function foldersOf(data) {
  const nodes = join(data, "nodes");
  const found = readdirSync(nodes).flatMap((node) =>
    readdirSync(join(nodes, node))
      .filter((name) => name.startsWith("execution-server-"))
      .map((name) => /** @type {const} */ ([name, join(nodes, node, name)])),
  );
  return new Map(found);
}

/** Saves and opens an archive. @param {import("../cluster/place.mjs").Place} place @param {string} archiveId */
async function exported(place, archiveId) {
  const file = join(place.data, `${archiveId}.tar.gz`);
  const { value } = await redoubtJson(place, ["isolated", "export", archiveId, file]);
  assert.equal(createHash("sha256").update(readFileSync(file)).digest("hex"), value.sha256);
  const folder = join(place.data, "opened");
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder);
  execFileSync("tar", ["-xzf", file, "-C", folder]);
  execFileSync("sha256sum", ["--check", "--strict", "--quiet", "SHA256SUMS"], { cwd: folder });
  const names = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  return new Map(names.map((entry) => [entry.name, readFileSync(join(entry.parentPath, entry.name))]));
}

const cluster = useCluster();
const { place, caller } = cluster;

/** @type {ReturnType<typeof foldersOf>} */
let folders;
/** @type {import("../cluster/cluster.mjs").Server[]} */
let before = [];
/** @type {string[]} */
const keys = [];
beforeAll(async () => {
  folders = foldersOf(place.data);
  before = serversOf(await status(place));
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
/** @type {any} */
let archive;

checkFirstStart(cluster);
const archived = check("the policy isolates a compromised server", async () => {
  await redoubtJson(place, ["isolated", "policy", "--set", "isolate"]);
  const { status: code } = await attack(place, caller.url, {
    client: "eve",
    address: "127.9.0.5",
    body: reworded(WORDS),
  });
  assert.equal(code, 403);
  archive = await until("an archive", ISOLATED_LIMIT_MS, async () => {
    const { value } = await redoubtJson(place, ["isolated", "list"]);
    return value.underWay.length === 0 ? value.archives[0] : undefined;
  });
  assert.deepEqual(
    { by: archive.by, failure: archive.failure, leftOut: archive.leftOut },
    { by: "policy", failure: null, leftOut: [] },
  );
  return `${archive.server}: ${(archive.memoryBytes / 1e6).toFixed(0)} MB of memory, ${(archive.bytes / 1e6).toFixed(0)} MB kept`;
});
check("the archive has the intruder's traces and no private key", [archived], async () => {
  const files = await exported(place, archive.archiveId);
  assert.equal(files.get("implant.sh")?.toString(), IMPLANT);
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
  await until(`${server} with another process`, ISOLATED_LIMIT_MS, async () => {
    const now = serversOf(await status(place)).find(({ name }) => name === server);
    return (now?.state === "up" && now.pid !== old?.pid) || undefined;
  });
  assert.ok(!existsSync(join(/** @type {string} */ (folders.get(server)), "implant.sh")), "the implant is gone");
  await balance(caller, CUSTOMER);
});
check("a replica is isolated manually under load", async () => {
  const isolated = redoubtJson(place, ["isolate", "state-replica-2", "--reason", "a closer look"], {
    limitMs: ISOLATED_LIMIT_MS,
  });
  let isOver = false;
  void isolated.finally(() => (isOver = true)).catch(() => undefined);
  let answered = 0;
  while (!isOver) {
    const reply = await call(caller, "deposit", { customer: CUSTOMER, account: "checking", amount: 1 });
    assert.equal(reply.status, 200, reply.text);
    answered += 1;
  }
  const { value, seconds } = await isolated;
  assert.equal(value.failure, null);
  const files = await exported(place, value.archiveId);
  assert.ok(
    [...files.keys()].some((name) => name.endsWith(".segment")),
    "its journal is there",
  );
  return `after ${seconds.toFixed(1)} s; ${answered} requests answered meanwhile`;
});
check("isolating a server that holds cluster keys is refused", async () => {
  const { code } = await redoubt(["isolate", "state-master-1", "--data", place.data], ISOLATED_LIMIT_MS);
  assert.equal(code, 1);
});
checkShutdown(cluster);
