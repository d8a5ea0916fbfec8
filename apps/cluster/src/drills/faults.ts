/** How each fault of drills F6–F14 starts and stops. Only processes recorded in the data folder are touched. */
import { execFile } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { freeze, isAlive, kill, type ProcessRecord, readProcessRecord, thaw } from "../adapters/supervisor/index.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { customersOf } from "./catalogue.ts";
import { serversOf, until } from "./channel.ts";
import {
  awaitOther,
  type Choice,
  choose,
  HOLDER,
  isRunning,
  PRIMARY,
  REGULATOR,
  REPLICA,
  STARTED_LIMIT_MS,
  TESTER,
} from "./choices.ts";
import { endProcesses } from "./end-processes.ts";
import type { OrderedFault } from "./ordered-fault.ts";
import type { Stage } from "./stage.ts";
import { surround } from "./surroundings.ts";
import { upheaval } from "./upheaval.ts";

const run = promisify(execFile);

/** A fault that has begun. */
export interface Fault {
  /** Milliseconds since 1970. */
  readonly at: number;
  /** Later events about its servers are not attributed to this fault. */
  endedAt?: number;
  readonly servers: readonly string[];
  readonly end: () => Promise<void>;
}

export interface FaultScene {
  readonly name: string;
  readonly begin: (stage: Stage) => Promise<Fault>;
  /** Its minimum duration. */
  readonly lastsMs: number;
  /** No client can be served while it lasts. */
  readonly interrupts?: true;
  /** The next scene begins as soon as clients are served during this one. */
  readonly overlaps?: true;
  /** It leaves processes of faulty.ts running for later scenes. */
  readonly isSurrounded?: true;
}

const ON_REQUESTS_PATH = [
  "traffic-regulator",
  "execution-server",
  "acceptance-test-server",
  "state-replica",
  "state-master",
];

const FAULTY_MS = 5_000;
const PAUSED_MS = 30_000;

function recordOf(stage: Stage, name: string): ProcessRecord {
  const record = readProcessRecord(dataLayout(stage.data).run, name);
  if (!record || !isAlive(record)) throw new Error(`${name} is not recorded as running`);
  return record;
}

const surrounded = (choice: Choice, fault: OrderedFault): FaultScene => ({
  name: `${choice.component}${choice.role ? ` (${choice.role})` : ""}: ${fault}`,
  lastsMs: FAULTY_MS,
  isSurrounded: true,
  begin: (stage) => surround(stage, choice, fault),
});

/** A replica serves requests from memory, so the drill forces disk reads by asking for an object's versions. */
const flippedReads: FaultScene = {
  ...surrounded(REPLICA, "disk flip"),
  lastsMs: 0,
  async begin(stage) {
    const fault = await surround(stage, REPLICA, "disk flip");
    for (const { first } of customersOf(0))
      await stage.channel.order({ kind: "readObject", object: `account/${first}` });
    return fault;
  },
};

const paused = (choice: Choice): FaultScene => ({
  name: `${choice.component} (${choice.role}) paused`,
  lastsMs: PAUSED_MS,
  async begin(stage) {
    const { name } = await choose(stage, choice);
    const record = recordOf(stage, name);
    freeze(record);
    // The process may have been killed and replaced meanwhile, leaving nothing to resume.
    return { at: Date.now(), servers: [name], end: async () => void thaw(record) };
  },
});

const killed = (choice: Choice): FaultScene => ({
  name: `${choice.component} killed`,
  lastsMs: 0,
  async begin(stage) {
    const server = await choose(stage, choice);
    const at = endProcesses(stage.data, [server]);
    return { at, servers: [server.name], end: () => awaitOther(stage, server) };
  },
});

/** The Postgres of a master that is not the primary, as its keeper recorded it. */
async function chooseDatabase(stage: Stage): Promise<{ readonly master: string; readonly database: string }> {
  const masters = serversOf(await stage.channel.status(), "state-master").filter(isRunning);
  const backup = masters.find(({ role }) => role !== PRIMARY.role);
  if (!backup) throw new Error("there is no master besides the primary");
  return { master: backup.name, database: `master-${backup.name.replace(/^.*-/, "")}` };
}

async function awaitDatabase(stage: Stage, database: string, before: ProcessRecord): Promise<void> {
  const other = await until(STARTED_LIMIT_MS, () => {
    const record = readProcessRecord(dataLayout(stage.data).run, `postgres-${database}`);
    return record && record.pid !== before.pid && isAlive(record) ? true : undefined;
  });
  if (!other) throw new Error(`the database ${database} was not started again`);
}

const databaseKilled: FaultScene = {
  name: "a master's database killed",
  lastsMs: 0,
  async begin(stage) {
    const { master, database } = await chooseDatabase(stage);
    const record = recordOf(stage, `postgres-${database}`);
    kill(record);
    return { at: Date.now(), servers: [master], end: () => awaitDatabase(stage, database, record) };
  },
};

/** Where an instance keeps its files (adapters/postgres/data-folder.ts). */
function databaseFolder(stage: Stage, database: string): string {
  const wanted = dataLayout(stage.data).postgres(database);
  const pointer = join(wanted, "location");
  return join(existsSync(pointer) ? readFileSync(pointer, "utf8").trim() : wanted, "cluster");
}

/** A database is not restarted while its master is frozen, so its files can be changed. */
async function withoutDatabase(stage: Stage, master: string, database: string, work: () => Promise<unknown>) {
  const [keeper, before] = [recordOf(stage, master), recordOf(stage, `postgres-${database}`)];
  freeze(keeper);
  try {
    kill(before);
    await until(STARTED_LIMIT_MS, () => (isAlive(before) ? undefined : true));
    await work();
  } finally {
    thaw(keeper);
  }
  await awaitDatabase(stage, database, before);
}

/** Copies the database, lets more decisions happen, then replaces the files with the stale copy. */
const databaseFromOldCopy: FaultScene = {
  name: "a master's database restored from an old copy",
  lastsMs: FAULTY_MS,
  async begin(stage) {
    const { master, database } = await chooseDatabase(stage);
    const folder = databaseFolder(stage, database);
    const copy = `${folder}.drill-copy`;
    const at = Date.now();
    await rm(copy, { recursive: true, force: true });
    await withoutDatabase(stage, master, database, () => run("cp", ["-a", folder, copy]));
    return {
      at,
      servers: [master],
      async end() {
        await withoutDatabase(stage, master, database, async () => {
          await rm(folder, { recursive: true });
          await run("mv", [copy, folder]);
        });
      },
    };
  },
};

/** Kills every server and database on the request path at once. The manager and the agents remain as observers. */
const everything: FaultScene = {
  name: "every server and every master's database at once",
  lastsMs: 0,
  interrupts: true,
  async begin(stage) {
    const status = await stage.channel.status();
    const servers = ON_REQUESTS_PATH.flatMap((component) => serversOf(status, component)).filter(isRunning);
    const databases = servers
      .filter(({ component }) => component === "state-master")
      .flatMap(
        ({ name }) =>
          readProcessRecord(dataLayout(stage.data).run, `postgres-master-${name.replace(/^.*-/, "")}`) ?? [],
      );
    for (const record of databases) kill(record);
    const at = endProcesses(stage.data, servers);
    const end = async (): Promise<void> => void (await Promise.all(servers.map((server) => awaitOther(stage, server))));
    return { at, servers: servers.map(({ name }) => name), end };
  },
};

const withNext = (scene: FaultScene): FaultScene => ({ ...scene, overlaps: true });

/** By the drill's name. */
export const FAULTS: Readonly<Record<string, readonly FaultScene[]>> = {
  F6: [killed(TESTER)],
  F7: [
    withNext(surrounded(REPLICA, "links mute")),
    surrounded(PRIMARY, "links mute"),
    withNext(surrounded(HOLDER, "links cut")),
    surrounded(REPLICA, "links cut"),
  ],
  F8: [
    surrounded(REPLICA, "links lossy"),
    withNext(surrounded(HOLDER, "links lossy")),
    surrounded(PRIMARY, "links lossy"),
    surrounded(REGULATOR, "links lossy"),
  ],
  F9: [withNext(paused(HOLDER)), paused(PRIMARY)],
  F10: [
    withNext(surrounded(REPLICA, "clock ahead")),
    withNext(surrounded(PRIMARY, "clock behind")),
    surrounded(HOLDER, "clock fast"),
    surrounded(REGULATOR, "clock behind"),
    surrounded(REGULATOR, "clock ahead"),
  ],
  F11: [
    withNext(surrounded(PRIMARY, "disk slow")),
    surrounded(REPLICA, "disk slow"),
    withNext(surrounded(PRIMARY, "disk full")),
    ...(["short", "full", "error"] as const).map((how) => surrounded(REPLICA, `disk ${how}`)),
    flippedReads,
  ],
  F12: [databaseKilled, databaseFromOldCopy],
  F13: [everything],
  F14: [upheaval],
};
