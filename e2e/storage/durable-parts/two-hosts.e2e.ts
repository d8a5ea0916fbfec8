/** The same for external databases and hosts' folders, on two managers' hosts with loopback addresses. */
import { cpSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect } from "vitest";
import { callUntilAnswered } from "../../harness/http.ts";
import type { LocalCluster } from "../../harness/local-cluster.ts";
import { check, scratch, step, useStoppedCluster } from "../../harness/suite.ts";
import { useTwoManagers } from "../../harness/two-managers.ts";
import { until } from "../../harness/wait.ts";
import {
  Account,
  type Damage,
  DAMAGES,
  fail,
  LIMIT_MS,
  POLL_MS,
  replace,
  resolved,
  Subscriber,
  succeed,
} from "./steps.ts";

const { first, second, postgres, startBoth } = await useTwoManagers({ first: "127.0.4.1", second: "127.0.4.2" });
const clone = useStoppedCluster("clone");
let subscriber: Subscriber;
let account: Account;
afterAll(() => subscriber?.receiver.close());

/** Runs a statement that needs the database to have no connections. */
async function exclusively(name: string, statement: string): Promise<void> {
  await postgres.query(`ALTER DATABASE ${name} ALLOW_CONNECTIONS false`);
  await postgres.query(`SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE datname = '${name}'`);
  await postgres.query(statement);
}

async function copyDatabase(name: string, copy: string): Promise<void> {
  await exclusively(name, `CREATE DATABASE ${copy} TEMPLATE ${name}`);
  await postgres.query(`ALTER DATABASE ${name} ALLOW_CONNECTIONS true`);
}

const revisionOn = (host: LocalCluster, name: string): number =>
  JSON.parse(readFileSync(join(host.data, "secrets", `${name}-database.json`), "utf8")).stamp.revision;

const started = step(async () => {
  await startBoth(["--roles", "manager,regulator,master,execution"], "manager,replica");
  subscriber = await Subscriber.open(first);
  account = new Account(first.caller);
  await account.deposit();
  await succeed(first, "backup", join(scratch.data, "first.backup"));
  for (const name of ["manager", "auth"]) await copyDatabase(name, `older_${name}`);
  await first.healthy();
  const add = () => first.api.clients.add.mutate({ client: "added", roles: [] });
  const { key } = await until("a new client", LIMIT_MS, add, POLL_MS);
  // Managers on one machine share its lock, and only its holder keeps records. So each holds it once.
  for (const host of [first, second]) {
    for (const name of ["manager", "auth"]) {
      const [older] = await postgres.query('SELECT revision FROM "ClusterStamp"', `older_${name}`);
      const isNewer = () => revisionOn(host, name) > Number(older?.revision);
      await until(`the record of ${name} on ${host.data}`, LIMIT_MS, isNewer);
    }
    for (const { name, pid } of host.recorded())
      if (name.startsWith("configuration-manager")) process.kill(pid, "SIGKILL");
    await first.healthy();
  }
  return { url: first.caller.url, key };
});

const REASONS: Readonly<Record<Damage, string>> = {
  removed: "is unavailable",
  emptied: "is refused: it (is empty|was emptied)",
  duplicated: "is refused: it is a copy of the database",
  "rolled back": "is refused: it is an older copy",
};

async function damageDatabase(name: string, kind: Damage): Promise<void> {
  await exclusively(name, `ALTER DATABASE ${name} RENAME TO right_${name}`);
  const older = `older_${name}`;
  const template = {
    emptied: "template0",
    duplicated: name === "auth" ? "older_manager" : "older_auth",
    "rolled back": older,
  };
  if (kind !== "removed") await postgres.query(`CREATE DATABASE ${name} TEMPLATE ${template[kind]}`);
}

async function putBack(name: string): Promise<void> {
  await postgres.query(`DROP DATABASE IF EXISTS ${name} WITH (FORCE)`);
  await postgres.query(`ALTER DATABASE right_${name} RENAME TO ${name}`);
  await postgres.query(`ALTER DATABASE ${name} ALLOW_CONNECTIONS true`);
}

for (const [name, title] of Object.entries({ auth: "login database", manager: "manager's database" }))
  for (const kind of DAMAGES)
    check(`the external ${title}, ${kind}: refused`, [started], async () => {
      const reason = new RegExp(`${title} ${REASONS[kind]}`);
      subscriber.forget();
      await damageDatabase(name, kind);
      try {
        const severity = name === "auth" && kind === "removed" ? "warning" : "critical";
        await subscriber.alerted(new RegExp(reason.source.replace(": ", "[^]*"), "i"), severity);
        await fail(first, name === "manager" && kind === "removed" ? /not responding/ : reason, "status", "--check");
        await account.deposit();
      } finally {
        await putBack(name);
      }
      await first.healthy();
      await resolved(first, /is refused/);
    });

check("both are restored while the cluster serves", async () => {
  const added = await started();
  const restore = ["restore", join(scratch.data, "first.backup"), "--only", "manager,auth"];
  await fail(first, /the database manager is not empty/, ...restore);
  await fail(first, /does not refuse the database/, "server", "database", "accept", "manager");
  for (const name of ["manager", "auth"]) await damageDatabase(name, "emptied");
  await account.deposit();
  await succeed(first, ...restore);
  await first.healthy();
  await account.deposit();
  expect((await callUntilAnswered(added, "balance", { customer: 1 })).status).toBe(200);
  expect(await succeed(first, "node", "list")).toContain("127.0.4.2");
  expect(await succeed(first, "user", "list")).toContain("admin@redoubt.local");
});

const COPY = /A copy of second was refused/;
const addressOfSecond = async (): Promise<string> =>
  (await first.redoubt("node", "list")).nodes.find(({ name }: { name: string }) => name === "second").address;

const copied = step([started], async () => {
  await second.stop();
  replace(clone.data, second.data);
  await succeed(second, "up", "--detach");
  await first.healthy();
  await until("the first host's manager", LIMIT_MS, () => first.api.config.show.query(), POLL_MS);
});

check("a host's folder, duplicated: refused", [copied], async () => {
  subscriber.forget();
  await fail(clone, /second is running at 127.0.4.2/, "up", "--detach", "--address", "127.0.4.3");
  await subscriber.alerted(COPY);
  expect(await addressOfSecond()).toBe("127.0.4.2");
});

check("a host's folder, rolled back: refused", [copied], async () => {
  await until(
    "the host's report of its journal",
    LIMIT_MS,
    () => {
      const folder = join(first.data, "nodes", "node-1", "configuration-manager-1");
      const reported = JSON.parse(readFileSync(join(folder, "memory.json"), "utf8")).journalStamps.second;
      const older = readFileSync(join(clone.data, "nodes", "second", "state-replica-1.stamp"), "utf8");
      return reported["state-replica-1"] > JSON.parse(older).revision;
    },
    POLL_MS,
  );
  await second.stop();
  await fail(clone, /second has had newer journals of state-replica-1/, "up", "--detach");
});

check("a host changes its address, and a copy at the old one is refused", [copied], async () => {
  await second.stop();
  replace(clone.data, second.data);
  await succeed(second, "up", "--detach", "--address", "127.0.4.4");
  await first.healthy();
  await account.deposit();
  await second.stop();
  await fail(clone, /second has moved from 127.0.4.2 to 127.0.4.4/, "up", "--detach");
  expect(await addressOfSecond()).toBe("127.0.4.4");
});

check("the first host's folder, duplicated: refused", [started], async () => {
  const { data } = clone;
  rmSync(data, { recursive: true, force: true });
  for (const name of ["cluster.json", "ca", "secrets", "applications"])
    cpSync(join(first.data, name), join(data, name), { recursive: true });
  await fail(clone, /node-1 is running at 127.0.4.1/, "up", "--detach", "--address", "127.0.4.5");
});
