/** What the manager reads from other hosts, through real calls to the agents' handlers. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import type { NodeRecord } from "@redoubt/shared";
import { pino } from "pino";
import { beforeEach, expect, test } from "vitest";
import { useScratch } from "../adapters/testing/scratch.test-support.ts";
import { BUNDLE_FILES, type BundleFile, bundleHash, sha256 } from "../applications/load-application.ts";
import { isIntactBundle, unpackBundle } from "../applications/packed-bundle.ts";
import { archiveFile, writeDescription } from "../isolation/archives.ts";
import { hostArchives, shortenedArchives } from "../node-agent/requests/list-archives.ts";
import { stage, stageBundle, stagedBundlePath } from "../node-agent/requests/stage-bundle.ts";
import { serveFiles } from "../node-agent/served-files.ts";
import { Calls } from "../runtime/calls/calls.ts";
import { fetchMissingBundles } from "./application/versions/missing-bundles.ts";
import { Agents } from "./cluster/nodes/agents.ts";
import { readThrough, tailLog } from "./cluster/servers/log-tail.ts";
import { ArchiveIndex } from "./incidents/isolation/archive-index.ts";
import type { NodeView } from "./membership/views.ts";

const NODES = ["b", "c"];
const scratch = useScratch();
let agents: Agents;
let hosts: Map<string, Calls>;
let down: Set<string>;

const pathOn = (node: string, ...path: string[]): string => join(scratch.path, node, ...path);

beforeEach(() => {
  down = new Set();
  hosts = new Map();
  agents = new Agents({ send: (to, message) => hosts.get(to)?.take("manager", message) });
  for (const node of NODES) {
    const calls = new Calls({ send: (_to, message) => agents.take(node, message) });
    for (const folder of ["logs", "transfers"]) mkdirSync(pathOn(node, folder), { recursive: true });
    serveFiles(calls, pathOn(node));
    calls.answer(hostArchives, () => shortenedArchives(pathOn(node, "isolated")));
    calls.answer(stageBundle, (hash) => stage(pathOn(node), hash));
    hosts.set(node, calls);
  }
});

test("the end of a log is the same through an agent as on its host", async () => {
  const lines = Array.from({ length: 3_000 }, (_, number) => `${number} ${"x".repeat(200)}`);
  writeFileSync(pathOn("b", "logs", "long.log"), `${lines.join("\n")}\n`);
  writeFileSync(pathOn("b", "logs", "short.log"), "new\n");
  writeFileSync(pathOn("b", "logs", "short.log.1"), "old\n");
  const tail = async (name: string) =>
    (await tailLog(`logs/${name}.log`, 500, "debug", readThrough(agents, "b"))).map(({ message }) => message);
  expect(await tail("long")).toEqual(lines.slice(-500));
  expect(await tail("short")).toEqual(["old", "new"]);
  expect(await tail("absent")).toEqual([]);
});

const newIndex = (): ArchiveIndex =>
  new ArchiveIndex({
    folder: pathOn("a", "isolated"),
    nodes: {
      all: ["a", ...NODES].map((name) => ({ name }) as NodeRecord),
      isHere: (name) => name === "a",
      isLocal: (name) => name === "a",
    },
    registry: { node: (name) => ({ state: down.has(name ?? "") ? "down" : "up" }) as NodeView },
    agents,
  });

async function archiveOn(node: string, archiveId: string, change: object = {}): Promise<void> {
  const about = { server: "s", component: "c", node, isolatedAt: new Date().toISOString(), reason: "", by: "ada" };
  const file = { bytes: node.length, sha256: "", memoryBytes: 0, leftOut: [], failure: null };
  writeDescription(pathOn(node, "isolated"), { archiveId, ...about, ...file, ...change });
  writeFileSync(archiveFile(pathOn(node, "isolated"), archiveId), node);
}

test("archives are listed and read from every host, and a host that is down is named", async () => {
  await archiveOn("a", "own");
  await archiveOn("b", "other", { node: "c", leftOut: new Array(1_000).fill("a process") });
  const index = newIndex();
  expect(await text((await index.open("own")).read())).toBe("a");
  expect(await text((await index.open("other")).read())).toBe("b");
  down.add("b");
  await index.refresh("b");
  expect(index.known.map(({ archiveId, node }) => `${archiveId} ${node}`).sort()).toEqual(["other b", "own a"]);
  expect(index.unreachable).toEqual(["b"]);
  await expect(index.open("other")).rejects.toThrow("The archive is on b, which does not answer.");
});

test("a host can neither pass off its file as another's archive nor spoil the list", async () => {
  for (const node of NODES) await archiveOn(node, "evidence");
  await expect(newIndex().open("evidence")).rejects.toThrow("Several hosts claim this archive: b, c");
  await archiveOn("c", "evidence", { isolatedAt: "never" });
  const index = newIndex();
  expect(await text((await index.open("evidence")).read())).toBe("b");
  expect(index.unreachable).toEqual(["c"]);
});

test("a manager gets a missing bundle from a host with the right files, not from one that lies", async () => {
  const contract = JSON.stringify({ name: "shop", title: "Shop", version: 2, operations: {}, objects: {} });
  const files = Object.fromEntries(BUNDLE_FILES.map((name) => [name, contract]));
  const digests = Object.fromEntries(BUNDLE_FILES.map((name) => [name, sha256(contract)]));
  const hash = bundleHash(digests as Record<BundleFile, string>);
  await unpackBundle(gzipSync(JSON.stringify(files)), hash, pathOn("c", "applications"));
  hosts.get("b")?.answer(stageBundle, () => {
    writeFileSync(pathOn("b", stagedBundlePath(hash)), gzipSync(JSON.stringify({ ...files, "acceptance.mjs": "" })));
    return null;
  });
  const sources = { folder: pathOn("a", "applications"), agents, log: pino({ level: "silent" }) };
  await fetchMissingBundles({ ...sources, nodes: ["b"] }, { known: [hash] });
  expect(isIntactBundle(join(sources.folder, hash))).toBe(false);
  await fetchMissingBundles({ ...sources, nodes: NODES }, { known: [hash] });
  expect(isIntactBundle(join(sources.folder, hash))).toBe(true);
});
