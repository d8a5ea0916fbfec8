/** Keeps checking that the manager's and the login database are this cluster's, and current (docs/operate/lost-data.md). */
import { existsSync } from "node:fs";
import type { DatabaseFailover } from "@redoubt/database/examine";
import { tryWrite } from "../adapters/disk/file-systems.ts";
import { MANAGER_RESTARTS } from "../node-agent/planned-restart.ts";
import { singleFlight, withTimeout } from "../runtime/async/promises.ts";
import type { ClusterFile } from "../runtime/configuration/cluster-file.ts";
import { databasesOf, databaseUrl, externalDatabases } from "../runtime/databases.ts";
import { readDatabaseRecord, type StampedDatabase, writeDatabaseRecord } from "../runtime/identity/database-record.ts";
import type { ServerProcess } from "../runtime/server-process.ts";
import type { LoginDatabase } from "./access/people/sessions.ts";
import type { Base } from "./base-wiring.ts";
import { databaseFailoverIncident } from "./incidents/records/database-failover.ts";
import type { ManagerStorage } from "./storage/database.ts";
import { DatabaseGuard } from "./storage/database-guard.ts";
import { NotPrimary } from "./storage/database-recovery.ts";
import { MemoryFile } from "./storage/memory.ts";

const CHECK_MS = 2_000;
/** An audit entry precedes its change, so the stamp advances once more after it. */
const ADVANCES_PER_CHANGE = 2;
const STOP_LIMIT_MS = 1_000;

export function guardsOf({ environment, layout, log }: ServerProcess, cluster: ClusterFile): ManagerStorage["guards"] {
  const { data, node } = environment;
  // A host that has no record yet may still know that the database is not new.
  if (readDatabaseRecord(data, "manager") === undefined) {
    const memory = new MemoryFile(layout.managerMemory(cluster.nodes[0]?.name ?? node));
    if (existsSync(layout.nodeFile) || memory.value.configurationVersion > 0)
      tryWrite(() => writeDatabaseRecord(data, "manager", {}));
  }
  const external = externalDatabases(data);
  const externalKind = cluster.host && external.manager !== undefined ? "shared" : "external";
  const guardOf = (name: StampedDatabase): DatabaseGuard =>
    new DatabaseGuard({ data, cluster: cluster.name, name }, log, name in external ? externalKind : "bundled");
  const manager = guardOf("manager");
  // What the manager has loaded, such as its position in the feed, may be ahead of the database.
  manager.onFailover = () => {
    log.error("the manager's database has failed over; restarting");
    process.exit(MANAGER_RESTARTS);
  };
  return { manager, auth: guardOf("auth") };
}

function authUrlOf(data: string, cluster: ClusterFile): string | undefined {
  const auth = databasesOf(cluster).find(({ name }) => name === "auth");
  return auth && databaseUrl(data, auth);
}

/** The login database, as far as it can be trusted. */
export function loginDatabaseOf({ server, cluster, guards: { auth } }: Base): LoginDatabase {
  const location = (): string | undefined => authUrlOf(server.environment.data, cluster);
  return {
    url: () => (auth.refusal === undefined ? location() : undefined),
    async isCurrent() {
      try {
        if (auth.canFailOver) await auth.verify(location() ?? "");
      } catch (error) {
        if (error instanceof NotPrimary) return false;
        throw error;
      }
      return auth.refusal === undefined;
    },
    recorded: () => auth.record(location() ?? ""),
  };
}

/** Returns a function that runs one check, unless one is running. It never rejects. */
function checker(
  { server, feed, incidents, guards }: Base,
  name: StampedDatabase,
  url: () => string | undefined,
): () => Promise<void> {
  const guard = guards[name];
  let isReporting = false;
  const report = async (address: string, failovers: readonly DatabaseFailover[]): Promise<void> => {
    isReporting = true;
    for (const failover of failovers) await incidents.report(databaseFailoverIncident(name, failover));
    await guard.forgetFailovers(address, failovers).catch(() => undefined);
    isReporting = false;
  };
  let advances = 0;
  feed.subscribe(({ kind }) => {
    if (kind === "audit.appended") advances = ADVANCES_PER_CHANGE;
  });
  const run = async (): Promise<void> => {
    const [address, hasChanged] = [url(), advances > 0];
    if (address === undefined) return;
    const failovers = await guard.keep(address, hasChanged);
    // The manager's database may be down, and checks do not wait for it.
    if (failovers.length > 0 && !isReporting) void report(address, failovers);
    if (hasChanged) advances--;
  };
  // The resource checks report a database that is down.
  const check = singleFlight(run);
  server.onStop(() => withTimeout(advances > 0 ? check() : Promise.resolve(), STOP_LIMIT_MS, undefined));
  return check;
}

/** @param hasLease the manager then makes way at once, because its lease and its state were in the refused database */
export function watchDatabases(base: Base, hasLease: boolean): void {
  const { server, cluster, database, guards } = base;
  const checkManager = checker(base, "manager", () => database.url);
  const checkAuth = checker(base, "auth", () => authUrlOf(server.environment.data, cluster));
  let wasRefused = false;
  const watch = async (): Promise<void> => {
    await checkManager();
    if (database.url === undefined) return;
    const isRefused = guards.manager.refusal !== undefined;
    // Until then it keeps the servers configured, from what it has loaded.
    if (hasLease ? isRefused : wasRefused && !isRefused) {
      server.log.error("the manager's database was replaced; restarting");
      process.exit(MANAGER_RESTARTS);
    }
    wasRefused = isRefused;
  };
  server.regularly(() => void Promise.all([watch(), checkAuth()]), CHECK_MS);
}
