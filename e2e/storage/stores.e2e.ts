/** Faults of the replicas' and masters' stores and journals under load. A store is derived, so its loss may not cost or blame anything. */
import { strict as assert } from "node:assert";
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { after, check, checkShutdown, useCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { useRecordedLoad } from "../load/recorded-load.ts";
import { checkMasters } from "../service/state-checks.ts";
import { checkJournals } from "./journal-checks.ts";

const LIMIT_MS = 60_000;
const VICTIMS = ["state-replica-2", "state-master-2"];
const ANSWERS = 200;

const cluster = useCluster(["--setting", "scrubPeriodMs=5000"]);

const { load, checkHistory } = useRecordedLoad(cluster, { first: 451, last: 500, callers: 8, ratePerSecond: 60 });

async function storeOf(server: string): Promise<string> {
  const node = (await cluster.servers()).find(({ name }) => name === server)?.node ?? "";
  return join(cluster.data, "nodes", node, server, "journal", "store");
}

function dataFiles(store: string): string[] {
  const paths = readdirSync(store).flatMap((name) => (/\.(ldb|log)$/.test(name) ? [join(store, name)] : []));
  const files = paths.filter((path) => statSync(path).size > 0);
  expect(files, `${store} holds data`).not.toStrictEqual([]);
  return files;
}

function flipBits(path: string): void {
  const bytes = readFileSync(path);
  for (let at = 500; at < bytes.length; at += 1_000) bytes[at] = (bytes[at] as number) ^ 4;
  writeFileSync(path, bytes, { flag: "r+" });
}

async function recovered(): Promise<void> {
  await until("all servers up and in sync", LIMIT_MS, async () => {
    const { short, servers } = await cluster.status();
    return short.length === 0 && servers.every(({ role }) => role !== "learner");
  });
  await load.answers(ANSWERS, LIMIT_MS);
}

async function whileStopped(harm: (store: string, server: string) => void): Promise<void> {
  const all = (verb: string) => Promise.all(VICTIMS.map((name) => cluster.redoubt("server", verb, name)));
  await all("stop");
  for (const server of VICTIMS) harm(await storeOf(server), server);
  await all("start");
  await recovered();
}

const copyOf = (server: string): string => join(cluster.data, `old-store-of-${server}`);

function replace(store: string, source: string): void {
  rmSync(store, { recursive: true });
  cpSync(source, store, { recursive: true });
}

const HARMS: Record<string, (store: string, server: string) => void> = {
  deleted: (store, server) => {
    dataFiles(store);
    cpSync(store, copyOf(server), { recursive: true });
    rmSync(store, { recursive: true });
  },
  truncated: (store) => {
    for (const path of dataFiles(store)) truncateSync(path, statSync(path).size >> 1);
  },
  "bit-flipped": (store) => dataFiles(store).forEach(flipBits),
  "replaced by another server's": (store, server) =>
    replace(store, copyOf(VICTIMS.find((each) => each !== server) ?? "")),
  "rolled back": (store, server) => replace(store, copyOf(server)),
};

const filled = check("the stores have data", recovered);
const faults = [filled];
for (const [name, harm] of Object.entries(HARMS))
  faults.push(
    check(`a replica and a master start with a store that was ${name}`, faults.slice(-1), () => whileStopped(harm)),
  );

faults.push(
  check("a running replica finds flipped bits in its store, and rebuilds it", faults.slice(-1), async () => {
    const store = await storeOf("state-replica-2");
    const marker = join(store, "marker");
    writeFileSync(marker, "");
    dataFiles(store).forEach(flipBits);
    await until("the store is discarded", LIMIT_MS, () => (existsSync(marker) ? undefined : true));
    await recovered();
  }),
);

check("nobody was blamed", [after(faults)], async () => {
  const { events } = await cluster.api.cluster.events.query({ limit: 500 });
  assert.ok(events.length > 0 && events.length < 500, `${events.length} events`);
  expect(
    events.filter(({ kind }: { kind: string }) => /misbehaved|discarded|quarantine|isolat/.test(kind)),
  ).toStrictEqual([]);
});
const all = [...faults, ...checkJournals(cluster, load, filled)];
checkHistory(all);
checkMasters(cluster, "after they were rebuilt", [after(all)]);
checkShutdown(cluster);
