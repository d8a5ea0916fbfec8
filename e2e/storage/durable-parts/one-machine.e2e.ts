/** Removes, empties, duplicates and rolls back each durable part of a default cluster in turn (docs/operate/lost-data.md). */
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect } from "vitest";
import { callUntilAnswered } from "../../harness/http.ts";
import { check, step, useStoppedCluster } from "../../harness/suite.ts";
import { until } from "../../harness/wait.ts";
import {
  Account,
  DAMAGES,
  type Damage,
  damage,
  fail,
  LIMIT_MS,
  replace,
  resolved,
  Subscriber,
  succeed,
} from "./steps.ts";

const cluster = useStoppedCluster("one-machine");
const inData = (...path: string[]): string => join(cluster.data, ...path);
const copy = (name: string): string => inData("copies", name);

let subscriber: Subscriber;
let account: Account;
afterAll(() => subscriber?.receiver.close());

const started = step(async () => {
  account = new Account((await cluster.start(["--nodes", "3"])).started.client);
  subscriber = await Subscriber.open(cluster);
  mkdirSync(copy(""));
  await account.deposit();
  await cluster.healthy();
  await succeed(cluster, "backup", copy("first.backup"));
});

async function journalOf(server: string): Promise<string> {
  const { node = "" } = (await cluster.servers()).find(({ name }) => name === server) ?? {};
  return inData("nodes", node, server, "journal");
}

function databaseOf(name: string): string {
  const pointer = inData("postgres", name, "location");
  return existsSync(pointer) ? readFileSync(pointer, "utf8").trim() : inData("postgres", name);
}

async function whileStopped(server: string, work: () => void): Promise<void> {
  await succeed(cluster, "server", "stop", server, "--force");
  const processes = [server, server.replace("state-", "postgres-")];
  // A master's PostgreSQL outlives it.
  for (const { name, pid } of cluster.recorded())
    if (name !== server && processes.includes(name)) process.kill(pid, "SIGINT");
  await until(`the exit of ${server}`, LIMIT_MS, () =>
    cluster.recorded().some(({ name }) => processes.includes(name)) ? undefined : true,
  );
  work();
  await cluster.api.servers.start.mutate({ server, reason: "the next damage" });
}

async function refused(title: RegExp): Promise<void> {
  await subscriber.alerted(title);
  await fail(cluster, title, "status", "--check");
}

interface ServerPart {
  readonly name: string;
  readonly server: string;
  readonly path: () => Promise<string>;
  readonly other: () => Promise<string>;
  readonly repaired: readonly Damage[];
}

const ofJournal = (server: string, other: string, repaired: readonly Damage[]): ServerPart => ({
  name: `the journal of ${server}`,
  server,
  path: () => journalOf(server),
  other: () => journalOf(other),
  repaired,
});

const SERVER_PARTS: readonly ServerPart[] = [
  ofJournal("state-replica-2", "state-replica-3", ["removed", "emptied"]),
  ofJournal("state-master-2", "state-master-3", ["removed", "emptied"]),
  ofJournal("traffic-regulator-1", "state-master-3", []),
  {
    name: "the database of state-master-2",
    server: "state-master-2",
    path: async () => join(databaseOf("master-2"), "cluster"),
    other: async () => {
      await whileStopped("state-master-3", () => replace(copy("master-3"), databaseOf("master-3")));
      await cluster.healthy();
      return copy("master-3");
    },
    repaired: DAMAGES,
  },
];

/** The cluster needs the server for a write while another of its group is down. */
async function provesRepair(server: string): Promise<void> {
  await cluster.server(({ name }) => name === server);
  await cluster.healthy();
  const other = server.replace("-2", "-1");
  await succeed(cluster, "server", "stop", other);
  await account.deposit();
  await succeed(cluster, "server", "start", other);
}

for (const { name, server, path, other, repaired } of SERVER_PARTS)
  for (const kind of DAMAGES)
    check(`${name}, ${kind}: ${repaired.includes(kind) ? "repaired" : "refused"}`, [started], async () => {
      const found = await path();
      // A database's password is beside its files.
      const part = kind === "duplicated" && found.endsWith("cluster") ? join(found, "..") : found;
      const sources = { other: kind === "duplicated" ? await other() : "", older: copy("older") };
      if (kind === "rolled back") {
        await whileStopped(server, () => replace(sources.older, part));
        await cluster.healthy();
        await account.deposit();
      }
      subscriber.forget();
      await whileStopped(server, () => {
        replace(copy("right"), part);
        damage(part, kind, sources);
      });
      if (repaired.includes(kind)) await provesRepair(server);
      else {
        const title = new RegExp(`The journal of ${server} is refused`);
        await refused(title);
        await whileStopped(server, () => replace(part, copy("right")));
        await resolved(cluster, title);
      }
      await cluster.healthy();
      await account.deposit();
    });

/** lost-parts.test.ts has the other kinds of damage, which need no rotation and no cluster. */
const FILES = ["secrets/user-key", "secrets/auth-secret", "ca/membership-key.pem", "ca/certificate.pem"];

/** Leaves copies of the keys from before the rotation. */
const rotated = step([started], async () => {
  for (const folder of ["ca", "secrets"]) replace(copy(folder), inData(folder));
  await succeed(cluster, "secret", "rotate", "all");
  await cluster.healthy();
  await account.deposit();
});

async function whileRolledBack(file: string, work: () => Promise<void>): Promise<void> {
  replace(copy("right"), inData(file));
  replace(inData(file), copy(file));
  await work().finally(() => replace(inData(file), copy("right")));
}

for (const file of FILES)
  check(`${file}, rolled back while the cluster runs: reported`, [rotated], async () => {
    const title = new RegExp(`${file} (is|belongs)`);
    subscriber.forget();
    await whileRolledBack(file, () => refused(title));
    await resolved(cluster, title);
  });

/** What the backup and the older copies lack: a client, a revocation and a write. */
const changed = step([rotated], async () => {
  const revoked = await cluster.api.clients.add.mutate({ client: "revoked", roles: [] });
  await cluster.stop();
  for (const name of ["manager", "auth"]) replace(copy(name), databaseOf(name));
  await succeed(cluster, "backup", copy("second.backup"));
  await cluster.start();
  const added = await cluster.api.clients.add.mutate({ client: "added", roles: [] });
  await cluster.api.clients.revoke.mutate({ client: "revoked" });
  await account.deposit();
  await cluster.stop();
  return { added: added.key, revoked: revoked.key };
});

for (const file of FILES)
  check(`${file}, rolled back before a start: refused`, [changed], () =>
    whileRolledBack(file, () => fail(cluster, new RegExp(`${file}|belongs to`), "up", "--detach")),
  );

const BUNDLED: Readonly<Record<Damage, RegExp>> = {
  removed: /it is empty/,
  emptied: /it is empty/,
  duplicated: /it is empty/,
  "rolled back": /it is an older copy/,
};

for (const kind of DAMAGES)
  check(`the manager's bundled database, ${kind}: refused`, [changed], async () => {
    const part = databaseOf("manager");
    replace(copy("right"), part);
    damage(kind === "removed" ? join(part, "cluster") : part, kind, { other: copy("auth"), older: copy("manager") });
    const reason = new RegExp(`manager's database is refused: ${BUNDLED[kind].source}`);
    await fail(cluster, reason, "up", "--detach").finally(() => replace(part, copy("right")));
  });

check("without both databases and the user key: a degraded backup, and a restore that loses no write", async () => {
  const keys = await changed();
  const none = { other: "", older: "" };
  for (const name of ["manager", "auth"]) damage(databaseOf(name), "emptied", none);
  await fail(cluster, /cannot read the database manager.*--allow-degraded/, "backup", copy("degraded.backup"));
  await succeed(cluster, "backup", copy("degraded.backup"), "--allow-degraded");
  expect(await succeed(cluster, "backup", "verify", copy("degraded.backup"))).toContain("auth is not in the backup");
  await fail(cluster, /taken without the database manager/, "restore", copy("degraded.backup"), "--only", "manager");
  damage(inData("secrets/user-key"), "removed", none);
  await succeed(cluster, "restore", copy("second.backup"), "--only", "manager,auth,keys");
  const { url } = (await cluster.start()).started.client;
  await cluster.healthy();
  await account.deposit();
  const statusWith = async (key: string) => (await callUntilAnswered({ url, key }, "balance", { customer: 1 })).status;
  expect([await statusWith(keys.added), await statusWith(keys.revoked)]).toEqual([200, 401]);
  expect(await succeed(cluster, "user", "list")).toContain("admin@redoubt.local");
  await succeed(cluster, "audit", "verify");
  await until("the restore's audit entry", LIMIT_MS, async () =>
    (await succeed(cluster, "audit", "list")).includes("Restore only manager, auth, keys from"),
  );
  await cluster.stop();

  const backup = copy("degraded.backup");
  cluster.data = copy("restored");
  await succeed(cluster, "restore", backup, "--allow-revoked-credentials");
  await fail(cluster, /manager's database is refused: it is empty/, "up", "--detach");
  await succeed(cluster, "server", "database", "accept", "manager");
  expect(await succeed(cluster, "up", "--detach")).toContain("warning: the login database is refused");
  expect([await statusWith(keys.added), await statusWith(keys.revoked)]).toEqual([200, 401]);
});
