/** A data folder with real journals and a valid bundle, and backups of it whose rows are given as text. */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { openJournal } from "../adapters/journal/index.ts";
import { BUNDLE_FILES, type BundleFile, bundleHash, sha256 } from "../applications/load-application.ts";
import { collect } from "../archive/byte-reader.ts";
import { ABOUT_FILE, type About } from "../archive/format.ts";
import { HeldFiles } from "./held-files.ts";
import { Progress } from "./progress.ts";
import type { Reading } from "./verify.ts";

export const SEGMENT_BYTES = 4_096;
export const RECORDS = 100;
export const MEMORY = "nodes/node-1/configuration-manager-1/memory.json";

const PLACEMENT = [
  { server: "state-replica-1", component: "state-replica", node: "node-1" },
  { server: "state-replica-2", component: "state-replica", node: "node-2" },
  { server: "state-replica-3", component: "state-replica", node: "node-3" },
  { server: "state-master-1", component: "state-master", node: "node-1" },
  { server: "traffic-regulator-1", component: "traffic-regulator", node: "node-2" },
];

export function put(data: string, name: string, text: string): void {
  mkdirSync(dirname(join(data, name)), { recursive: true });
  writeFileSync(join(data, name), text);
}

/** Three segments. */
export async function writeJournal(directory: string): Promise<void> {
  const journal = await openJournal({ directory, segmentBytes: SEGMENT_BYTES });
  for (let number = 0; number < RECORDS; number++) journal.append(Buffer.alloc(56, number), "synced");
  await journal.close();
}

export function writeMemory(data: string, states: Record<string, string> = {}): void {
  const reports = PLACEMENT.map(({ server }) => [server, { state: states[server] ?? "complete", records: RECORDS }]);
  put(data, MEMORY, JSON.stringify({ placement: PLACEMENT, journals: Object.fromEntries(reports) }));
}

export async function writeStoredCluster(data: string): Promise<void> {
  const files = Object.fromEntries(BUNDLE_FILES.map((name) => [name, sha256("{}")])) as Record<BundleFile, string>;
  const hash = bundleHash(files);
  for (const name of BUNDLE_FILES) put(data, `applications/${hash}/${name}`, "{}");
  const manifest = { format: 2, name: "bank", title: "Bank", version: 1, hash, files };
  put(data, `applications/${hash}/manifest.json`, JSON.stringify(manifest));
  for (const name of ["key.pem", "certificate.pem", "membership-key.pem", "membership-key.pem.pub"])
    put(data, `ca/${name}`, name);
  for (const name of ["admin-token", "auth-secret"]) put(data, `secrets/${name}`, name);
  put(data, "secrets/user-key", "user-key".repeat(4));
  const cluster = {
    format: 1,
    dataFormat: 8,
    name: "redoubt-1",
    profile: "optimized",
    strictPaper: false,
    drills: false,
    portBase: 7400,
    nodes: [1, 2, 3].map((number) => ({ name: `node-${number}`, address: "127.0.0.1", port: 7409 })),
    slotsPerNode: 8,
    degrees: {
      "traffic-regulator": 1,
      "execution-server": 1,
      "acceptance-test-server": 1,
      "state-replica": 3,
      "state-master": 1,
      "configuration-manager": 1,
    },
    application: hash,
    createdAt: 0,
    startedAt: 0,
  };
  put(data, "cluster.json", JSON.stringify(cluster));
  writeMemory(data);
  await Promise.all(PLACEMENT.map(({ node, server }) => writeJournal(join(data, "nodes", node, server, "journal"))));
}

/** Every entry of a backup except the checksums. `isOld`: with the manifest that earlier versions wrote. */
export async function entriesOf(data: string, isOld = false): Promise<Map<string, Buffer>> {
  const held = new HeldFiles(data);
  held.addBundles();
  const rows = isOld ? {} : { rows: { things: 3 } };
  const about: About = {
    kind: "redoubt-backup",
    format: 1,
    cluster: "redoubt-1",
    moment: "2026-01-02T03:04:05.678Z",
    databases: {
      "master-1": { schema: "master", migrations: [], ...rows },
      manager: { schema: "manager", migrations: [], ...rows },
      auth: { schema: "auth", migrations: [], ...rows },
    },
    ...(!isOld && { files: [...held.files.keys()] }),
  };
  const entries = new Map<string, Buffer>([[ABOUT_FILE, Buffer.from(JSON.stringify(about))]]);
  for (const database of Object.keys(about.databases)) {
    entries.set(`databases/${database}/things/00000000.json`, Buffer.from('"(1)"\n"(2)"\n'));
    entries.set(`databases/${database}/things/00000001.json`, Buffer.from('"(3)"\n'));
  }
  for (const { name, read } of held.contents(() => undefined)) entries.set(name, await collect(read()));
  held.release();
  return entries;
}

export function silently(): Reading {
  const progress = new Progress(() => undefined);
  return { key: undefined, progress, interrupted: new AbortController().signal };
}
