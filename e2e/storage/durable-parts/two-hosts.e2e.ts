/** The same for external databases and hosts' folders, on two managers' hosts with loopback addresses. */
import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect } from "vitest";
import { startDebianPostgres } from "../../../apps/cluster/src/adapters/testing/debian-postgres.ts";
import { recordedProcesses, stop } from "../../cluster/cluster.mjs";
import { check, step, usePlace } from "../../cluster/harness.mjs";
import { callUntilAnswered } from "../../cluster/http.mjs";
import { redoubtJson, until } from "../../cluster/place.mjs";
import { addClient, administer } from "../../cluster/scenes.mjs";
import {
  Account,
  DAMAGES,
  type Damage,
  fail,
  healthy,
  LIMIT_MS,
  POLL_MS,
  replace,
  resolved,
  Subscriber,
  succeed,
} from "./steps.ts";

const postgres = await startDebianPostgres();
const root = usePlace("two-hosts");
const at = (host: string) => ({ data: join(root.data, host), portBase: root.portBase });
const json = async (host: string, ...args: string[]) =>
  (await redoubtJson(at(host), args, { limitMs: LIMIT_MS })).value;

let subscriber: Subscriber;
let account: Account;
afterAll(async () => {
  await Promise.all(["first", "second", "clone"].map((host) => stop(at(host))));
  await subscriber?.receiver.close();
  await postgres?.stop();
});

async function sql(text: string, database?: string): Promise<Record<string, unknown>[]> {
  if (!postgres) throw new Error("this part needs Debian's package: apt install postgresql");
  return postgres.query(text, database);
}

/** Runs a statement that needs the database to have no connections. */
async function exclusively(name: string, statement: string): Promise<void> {
  await sql(`ALTER DATABASE ${name} ALLOW_CONNECTIONS false`);
  await sql(`SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE datname = '${name}'`);
  await sql(statement);
}

async function copyDatabase(name: string, copy: string): Promise<void> {
  await exclusively(name, `CREATE DATABASE ${copy} TEMPLATE ${name}`);
  await sql(`ALTER DATABASE ${name} ALLOW_CONNECTIONS true`);
}

const revisionOn = (host: string, name: string): number =>
  JSON.parse(readFileSync(join(at(host).data, "secrets", `${name}-database.json`), "utf8")).stamp.revision;

const started = step(async () => {
  await sql("SELECT 1");
  process.env.REDOUBT_DATABASE_URL_MANAGER = await postgres?.create("manager");
  process.env.REDOUBT_DATABASE_URL_AUTH = await postgres?.create("auth");
  const degrees = ["configuration-manager=2", "state-master=1", "state-replica=1", "execution-server=1"];
  const { client } = await json(
    "first",
    ...["up", "--detach", "--port-base", String(root.portBase), "--address", "127.0.4.1", "--expect-nodes", "2"],
    ...["--roles", "manager,regulator,master,execution", ...degrees.flatMap((degree) => ["--degree", degree])],
  );
  const { token, joinAddress } = await json("first", "node", "invite", "second", "--roles", "manager,replica");
  writeFileSync(join(root.data, "token"), token, { mode: 0o600 });
  await json(
    "second",
    "join",
    joinAddress,
    "--token-file",
    join(root.data, "token"),
    "--detach",
    "--address",
    "127.0.4.2",
  );
  await healthy(at("first"));
  subscriber = await Subscriber.open(at("first"));
  account = new Account(client);
  await account.deposit();
  await succeed(at("first"), "backup", join(root.data, "first.backup"));
  for (const name of ["manager", "auth"]) await copyDatabase(name, `older_${name}`);
  await healthy(at("first"));
  const { key } = await until("a new client", LIMIT_MS, () => addClient(at("first"), "added"), POLL_MS);
  // Managers on one machine share its lock, and only its holder keeps records. So each holds it once.
  for (const host of ["first", "second"]) {
    for (const name of ["manager", "auth"]) {
      const [older] = await sql('SELECT revision FROM "ClusterStamp"', `older_${name}`);
      await until(`the record of ${name} on ${host}`, LIMIT_MS, async () =>
        revisionOn(host, name) > Number(older?.revision) ? true : undefined,
      );
    }
    for (const { name, pid } of recordedProcesses(at(host)))
      if (name.startsWith("configuration-manager")) process.kill(pid, "SIGKILL");
    await healthy(at("first"));
  }
  return { url: client.url as string, key };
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
  if (kind !== "removed") await sql(`CREATE DATABASE ${name} TEMPLATE ${template[kind]}`);
}

async function putBack(name: string): Promise<void> {
  await sql(`DROP DATABASE IF EXISTS ${name} WITH (FORCE)`);
  await sql(`ALTER DATABASE right_${name} RENAME TO ${name}`);
  await sql(`ALTER DATABASE ${name} ALLOW_CONNECTIONS true`);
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
        await fail(
          at("first"),
          name === "manager" && kind === "removed" ? /not responding/ : reason,
          "status",
          "--check",
        );
        await account.deposit();
      } finally {
        await putBack(name);
      }
      await healthy(at("first"));
      await resolved(at("first"), /is refused/);
    });

check("both are restored while the cluster serves", async () => {
  const added = await started();
  const restore = ["restore", join(root.data, "first.backup"), "--only", "manager,auth"];
  await fail(at("first"), /the database manager is not empty/, ...restore);
  await fail(at("first"), /does not refuse the database/, "database", "accept", "manager");
  for (const name of ["manager", "auth"]) await damageDatabase(name, "emptied");
  await account.deposit();
  await succeed(at("first"), ...restore);
  await healthy(at("first"));
  await account.deposit();
  expect((await callUntilAnswered(added, "balance", { customer: 1 })).status).toBe(200);
  expect(await succeed(at("first"), "node", "list")).toContain("127.0.4.2");
  expect(await succeed(at("first"), "people", "list")).toContain("admin@redoubt.local");
});

const COPY = /A copy of second was refused/;
const addressOfSecond = async (): Promise<string> =>
  (await json("first", "node", "list")).nodes.find(({ name }: { name: string }) => name === "second").address;

const copied = step([started], async () => {
  await stop(at("second"));
  replace(at("clone").data, at("second").data);
  await succeed(at("second"), "up", "--detach");
  await healthy(at("first"));
  await until("the first host's manager", LIMIT_MS, () => administer(at("first"), "config.show", null, "GET"), POLL_MS);
});

check("a host's folder, duplicated: refused", [copied], async () => {
  subscriber.forget();
  await fail(at("clone"), /second is running at 127.0.4.2/, "up", "--detach", "--address", "127.0.4.3");
  await subscriber.alerted(COPY);
  expect(await addressOfSecond()).toBe("127.0.4.2");
});

check("a host's folder, rolled back: refused", [copied], async () => {
  await until(
    "the host's report of its journal",
    LIMIT_MS,
    async () => {
      const folder = join(at("first").data, "nodes", "node-1", "configuration-manager-1");
      const reported = JSON.parse(readFileSync(join(folder, "memory.json"), "utf8")).journalStamps.second;
      const older = readFileSync(join(at("clone").data, "nodes", "second", "state-replica-1.stamp"), "utf8");
      return reported["state-replica-1"] > JSON.parse(older).revision || undefined;
    },
    POLL_MS,
  );
  await stop(at("second"));
  await fail(at("clone"), /second has had newer journals of state-replica-1/, "up", "--detach");
});

check("a host changes its address, and a copy at the old one is refused", [copied], async () => {
  await stop(at("second"));
  replace(at("clone").data, at("second").data);
  await succeed(at("second"), "up", "--detach", "--address", "127.0.4.4");
  await healthy(at("first"));
  await account.deposit();
  await stop(at("second"));
  await fail(at("clone"), /second has moved from 127.0.4.2 to 127.0.4.4/, "up", "--detach");
  expect(await addressOfSecond()).toBe("127.0.4.4");
});

check("the first host's folder, duplicated: refused", [started], async () => {
  const { data } = at("clone");
  rmSync(data, { recursive: true, force: true });
  for (const name of ["cluster.json", "ca", "secrets", "applications"])
    cpSync(join(at("first").data, name), join(data, name), { recursive: true });
  await fail(at("clone"), /node-1 is running at 127.0.4.1/, "up", "--detach", "--address", "127.0.4.5");
});
