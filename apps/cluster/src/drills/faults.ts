/** How each fault of drills F6–F14 starts and stops. */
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
import type { NamedProcess } from "./hosts/actions.ts";
import type { OrderedFault } from "./ordered-fault.ts";
import type { Stage } from "./stage.ts";
import { surround } from "./surroundings.ts";
import { simultaneousChanges } from "./simultaneous-changes.ts";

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
    for (const { first } of customersOf("drill"))
      await stage.channel.order({ kind: "readObject", object: `account/${first}` });
    return fault;
  },
};

const paused = (choice: Choice): FaultScene => ({
  name: `${choice.component} (${choice.role}) paused`,
  lastsMs: PAUSED_MS,
  async begin(stage) {
    const { name, pid } = await choose(stage, choice);
    await stage.hosts.on(name, "freeze", { name, pid });
    return { at: Date.now(), servers: [name], end: () => stage.hosts.on(name, "thaw", name) };
  },
});

const killed = (choice: Choice): FaultScene => ({
  name: `${choice.component} killed`,
  lastsMs: 0,
  async begin(stage) {
    const server = await choose(stage, choice);
    const at = await stage.hosts.kill([server]);
    return { at, servers: [server.name], end: () => awaitOther(stage, server) };
  },
});

type Database = NamedProcess & { readonly beside: string };

/** The bundled Postgres of a master, as its keeper recorded it. Undefined while it is down, or if it is external. */
async function databaseOf({ hosts }: Stage, master: string): Promise<Database | undefined> {
  const name = `postgres-master-${master.replace(/^.*-/, "")}`;
  const pid = await hosts.on(master, "pidOf", name);
  return pid === null ? undefined : { name, pid, beside: master };
}

async function runningDatabaseOf(stage: Stage, master: string): Promise<Database> {
  const database = await databaseOf(stage, master);
  if (!database) throw new Error(`the database of ${master} is not recorded as running`);
  return database;
}

async function chooseBackupMaster(stage: Stage): Promise<NamedProcess> {
  const masters = serversOf(await stage.channel.status(), "state-master").filter(isRunning);
  const backup = masters.find(({ role }) => role !== PRIMARY.role);
  if (!backup) throw new Error("there is no master besides the primary");
  return backup;
}

async function awaitDatabase(stage: Stage, { name, pid, beside }: Database): Promise<void> {
  const other = await until(STARTED_LIMIT_MS, async () => {
    const now = await databaseOf(stage, beside);
    return now && now.pid !== pid ? true : undefined;
  });
  if (!other) throw new Error(`the database ${name} was not started again`);
}

const databaseKilled: FaultScene = {
  name: "a master's database killed",
  lastsMs: 0,
  async begin(stage) {
    const master = await chooseBackupMaster(stage);
    const database = await runningDatabaseOf(stage, master.name);
    const at = await stage.hosts.kill([database]);
    return { at, servers: [master.name], end: () => awaitDatabase(stage, database) };
  },
};

async function changeDatabase(stage: Stage, master: string, step: "copy" | "restore"): Promise<void> {
  const database = await runningDatabaseOf(stage, master);
  const pid = await stage.hosts.on(master, "pidOf", master);
  if (pid === null) throw new Error(`${master} is not recorded as running`);
  await stage.hosts.on(master, "changeDatabase", { name: master, pid }, database, step);
  await awaitDatabase(stage, database);
}

/** Copies the database, lets more decisions happen, then replaces the files with the stale copy. */
const databaseFromOldCopy: FaultScene = {
  name: "a master's database restored from an old copy",
  lastsMs: FAULTY_MS,
  async begin(stage) {
    const { name } = await chooseBackupMaster(stage);
    const at = Date.now();
    await changeDatabase(stage, name, "copy");
    return { at, servers: [name], end: () => changeDatabase(stage, name, "restore") };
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
    const masters = servers.filter(({ component }) => component === "state-master");
    const databases = await Promise.all(masters.map(({ name }) => databaseOf(stage, name)));
    const at = await stage.hosts.kill([...databases.flatMap((database) => database ?? []), ...servers]);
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
  F14: [simultaneousChanges],
};
