/** Makes a cluster use a manager's or login database that it would refuse (docs/operate/lost-data.md#databases). */
import { randomUUID } from "node:crypto";
import { existsSync, readFileSync, renameSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { LeaseStore } from "@redoubt/database";
import { type Stamp, StampStore } from "@redoubt/database/examine";
import { migrateDeploy, migrationsDirectory } from "@redoubt/database/migrate";
import { startPostgres } from "../../adapters/postgres/index.ts";
import { StateSeal } from "../../configuration-manager/replication/failover/sealed-state.ts";
import { readMembershipKey } from "../../configuration-manager/membership/certificates.ts";
import { runningAgents } from "../../launch/start.ts";
import { RefusedError } from "../../runtime/command-errors.ts";
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { type ClusterDatabase, databasesOf, externalDatabases } from "../../runtime/databases.ts";
import {
  databaseProblem,
  foreignStamp,
  nextRevision,
  readDatabaseRecord,
  type StampedDatabase,
  writeDatabaseRecord,
} from "../../runtime/identity/database-record.ts";
import { Revocation, readDefaultKey } from "../credentials.ts";
import { keepers } from "../one-moment.ts";

export interface Target {
  readonly data: string;
  readonly cluster: ClusterFile;
  readonly name: StampedDatabase;
  readonly allowRevokedCredentials?: boolean | undefined;
}

export async function withStamps<Result>(url: string, work: (store: StampStore) => Promise<Result>): Promise<Result> {
  const store = new StampStore(url);
  return work(store).finally(() => store.close());
}

export function refuseRunningBundled({ data, name }: Target): void {
  const isRunning = runningAgents(data).length + keepers(dataLayout(data).run).length > 0;
  if (isRunning && externalDatabases(data)[name] === undefined)
    throw new RefusedError(`the database ${name} is a bundled one, so stop this host first with redoubt down`);
}

/** Starts a bundled database for as long as the work takes, and creates it if it is missing. */
export async function withDatabase<Result>(target: Target, work: (url: string) => Promise<Result>): Promise<Result> {
  const { data, cluster, name } = target;
  const external = externalDatabases(data)[name];
  if (external !== undefined) return work(external);
  const { port, database } = databasesOf(cluster).find((each) => each.name === name) as ClusterDatabase;
  const dataDirectory = dataLayout(data).postgres(name);
  const postgres = await startPostgres({ dataDirectory, port, databases: [database], name, dieWithParent: true });
  return work(postgres.url(database)).finally(() => postgres.stop());
}

/** The state that managers on several hosts keep in their database, from this host's newest copy. Undefined if they keep none. */
export function sharedMemoryOf({ data, cluster, name }: Target): string | undefined {
  if (name !== "manager" || !cluster.host || externalDatabases(data).manager === undefined) return undefined;
  const layout = dataLayout(data);
  const first = cluster.nodes[0]?.name ?? "";
  const [newest] = [join(layout.managerMemory(first), "memory.json"), layout.standbyMemory(first)]
    .filter((file) => existsSync(file))
    .sort((left, right) => statSync(right).mtimeMs - statSync(left).mtimeMs);
  if (newest === undefined)
    throw new RefusedError("this host has no copy of the manager's state; run the command on another manager's host");
  return readFileSync(newest, "utf8");
}

/** From now on this host refuses the database until it has the returned stamp, so that no manager opens it half restored. */
export function reserveStamp({ data, cluster, name }: Target): Stamp {
  const record = readDatabaseRecord(data, name);
  const { id = randomUUID(), revision = 0 } = record?.stamp ?? {};
  const stamp = { id, revision: nextRevision(revision) };
  writeDatabaseRecord(data, name, { essentials: record?.essentials, stamp });
  return { cluster: cluster.name, database: name, ...stamp };
}

/** Adds what this host has recorded, revokes the credentials that it has not, and stamps the database last. Returns warnings. */
export async function adoptDatabase(target: Target, url: string, stamp: Stamp): Promise<string[]> {
  const { data, name } = target;
  const layout = dataLayout(data);
  await migrateDeploy(url, migrationsDirectory(name));
  const revocation = new Revocation(target.allowRevokedCredentials === true, readDefaultKey(data));
  if (name === "auth") {
    await revocation.inDatabase(name, url);
    await withStamps(url, (store) => store.replace(stamp));
    return ["later changes to console users are undone: check redoubt user list", ...revocation.finish(data)];
  }
  const { essentials } = readDatabaseRecord(data, name) ?? {};
  const memory = sharedMemoryOf(target);
  await withStamps(url, (store) => store.catchUp(essentials ?? {}));
  if (!essentials?.Client) await revocation.inDatabase(name, url, ["keys"]);
  if (!essentials?.ApiToken) await revocation.inDatabase(name, url, ["tokens"]);
  if (memory !== undefined) {
    const lease = new LeaseStore(url);
    const sealed = new StateSeal(readMembershipKey(layout.authority)).seal("memory", memory);
    await lease.save("memory", 0, 0, sealed).finally(() => lease.close());
  }
  const head = join(data, `audit-head.${stamp.revision}.json`);
  const hasHead = existsSync(layout.auditHead);
  if (hasHead) renameSync(layout.auditHead, head);
  await withStamps(url, (store) => store.replace(stamp));
  rmSync(layout.databaseRefusal, { force: true });
  return [
    essentials === undefined
      ? "this host has no record of the database: check the clients, the degrees, the application's version and the retention policy"
      : "later changes to rules and other settings are undone; clients, subscriptions, degrees and the application's version are current",
    ...revocation.finish(data),
    ...(hasHead ? [`later audit entries are lost; the signed head of the former log is now ${head}`] : []),
  ];
}

/** For an empty or older database, when there is no better one. Returns warnings. */
export function acceptDatabase(target: Target): Promise<string[]> {
  const { data, cluster, name } = target;
  const owner = { data, cluster: cluster.name, name };
  refuseRunningBundled(target);
  sharedMemoryOf(target);
  return withDatabase(target, async (url) => {
    const foreign = foreignStamp(owner, await withStamps(url, (store) => store.read()));
    if (foreign !== undefined) throw new RefusedError(`the database ${name} cannot be accepted: ${foreign}`);
    if ((await databaseProblem(owner, url)) === undefined)
      throw new RefusedError(`this host does not refuse the database ${name}, so nothing was changed`);
    return adoptDatabase(target, url, reserveStamp(target));
  });
}
