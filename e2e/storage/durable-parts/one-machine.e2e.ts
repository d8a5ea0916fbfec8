/** Removes, empties, duplicates and rolls back each durable part of a default cluster in turn (docs/operate/lost-data.md). */
import { generateKeyPairSync, randomBytes } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect } from "vitest";
import { selfSigned } from "../../../apps/cluster/src/adapters/testing/self-signed.ts";
import { recordedProcesses, serversOf, start, stop } from "../../cluster/cluster.mjs";
import { check, step, usePlace } from "../../cluster/harness.mjs";
import { callUntilAnswered } from "../../cluster/http.mjs";
import { until } from "../../cluster/place.mjs";
import { addClient, administer, clusterStatus } from "../../cluster/scenes.mjs";
import {
  Account,
  DAMAGES,
  type Damage,
  damage,
  fail,
  healthy,
  LIMIT_MS,
  POLL_MS,
  replace,
  resolved,
  Subscriber,
  succeed,
} from "./steps.ts";

const place = usePlace("one-machine");
const inData = (...path: string[]): string => join(place.data, ...path);
const copy = (name: string): string => inData("copies", name);

let subscriber: Subscriber;
let account: Account;
afterAll(() => subscriber?.receiver.close());

const started = step(async () => {
  account = new Account((await start(place, ["--nodes", "3"])).started.client);
  subscriber = await Subscriber.open(place);
  mkdirSync(copy(""));
  await account.deposit();
  await healthy(place);
  await succeed(place, "backup", copy("first.backup"));
});

async function journalOf(server: string): Promise<string> {
  const { nodes } = await clusterStatus(place);
  const node = nodes.find((each: object) => serversOf({ nodes: [each] }).some(({ name }) => name === server));
  return inData("nodes", node.name, server, "journal");
}

function databaseOf(name: string): string {
  const pointer = inData("postgres", name, "location");
  return existsSync(pointer) ? readFileSync(pointer, "utf8").trim() : inData("postgres", name);
}

async function whileStopped(server: string, work: () => void): Promise<void> {
  await succeed(place, "server", "stop", server, "--force");
  const processes = [server, server.replace("state-", "postgres-")];
  // A master's PostgreSQL outlives it.
  for (const { name, pid } of recordedProcesses(place))
    if (name !== server && processes.includes(name)) process.kill(pid, "SIGINT");
  await until(`the exit of ${server}`, LIMIT_MS, async () =>
    recordedProcesses(place).some(({ name }) => processes.includes(name)) ? undefined : true,
  );
  work();
  // Copying blocks this process, which then misses that the manager has closed an idle connection.
  await until(`the order to start ${server}`, LIMIT_MS, async () => {
    await administer(place, "servers.start", { server, reason: "the next damage" }, "POST");
    return true;
  });
}

async function refused(title: RegExp): Promise<void> {
  await subscriber.alerted(title);
  await fail(place, title, "status", "--check");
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
      await healthy(place);
      return copy("master-3");
    },
    repaired: DAMAGES,
  },
];

/** The cluster needs the server for a write while another of its group is down. */
async function provesRepair(server: string): Promise<void> {
  await until(
    `the start of ${server}`,
    LIMIT_MS,
    async () => serversOf(await clusterStatus(place)).find(({ name, state }) => name === server && state === "up"),
    POLL_MS,
  );
  await healthy(place);
  const other = server.replace("-2", "-1");
  await succeed(place, "server", "stop", other);
  await account.deposit();
  await succeed(place, "server", "start", other);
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
        await healthy(place);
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
        await resolved(place, title);
      }
      await healthy(place);
      await account.deposit();
    });

const FILES: Readonly<Record<string, (other: string) => unknown>> = {
  "secrets/user-key": (other) => writeFileSync(other, randomBytes(32).toString("base64url")),
  "secrets/auth-secret": (other) => writeFileSync(other, randomBytes(32).toString("base64url")),
  "ca/membership-key.pem": (other) =>
    writeFileSync(other, generateKeyPairSync("ed25519").privateKey.export({ type: "pkcs8", format: "pem" })),
  "ca/certificate.pem": async (other) => writeFileSync(other, (await selfSigned("other")).certificate),
  "cluster.json": (other) =>
    writeFileSync(other, readFileSync(inData("cluster.json"), "utf8").replace(/redoubt-\w+/, "redoubt-other")),
};
/** An older `cluster.json` cannot be told from an edited one. */
const FILE_ROWS = Object.keys(FILES)
  .flatMap((file) => DAMAGES.map((kind) => ({ file, kind })))
  .filter(({ file, kind }) => file !== "cluster.json" || kind !== "rolled back");

/** Leaves copies of the keys from before the rotation. */
const rotated = step([started], async () => {
  for (const folder of ["ca", "secrets"]) replace(copy(folder), inData(folder));
  await succeed(place, "rotate", "all");
  await healthy(place);
  await account.deposit();
});

async function whileDamaged({ file, kind }: (typeof FILE_ROWS)[number], work: () => Promise<void>): Promise<void> {
  await FILES[file]?.(copy("other"));
  replace(copy("right"), inData(file));
  damage(inData(file), kind, { other: copy("other"), older: copy(file) });
  await work().finally(() => replace(inData(file), copy("right")));
}

for (const row of FILE_ROWS)
  check(`${row.file}, ${row.kind} while the cluster runs: reported`, [rotated], async () => {
    const title = new RegExp(`${row.file} (is|belongs)`);
    subscriber.forget();
    await whileDamaged(row, () => refused(title));
    await resolved(place, title);
  });

/** What the backup and the older copies lack: a client, a revocation and a write. */
const changed = step([rotated], async () => {
  const revoked = await addClient(place, "revoked");
  await stop(place);
  for (const name of ["manager", "auth"]) replace(copy(name), databaseOf(name));
  await succeed(place, "backup", copy("second.backup"));
  await start(place);
  const added = await addClient(place, "added");
  await administer(place, "clients.revoke", { client: "revoked" }, "POST");
  await account.deposit();
  await stop(place);
  return { added: added.key, revoked: revoked.key };
});

for (const row of FILE_ROWS)
  check(`${row.file}, ${row.kind} before a start: refused`, [changed], () =>
    whileDamaged(row, () => fail(place, new RegExp(`${row.file}|belongs to`), "up", "--detach")),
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
    await fail(place, reason, "up", "--detach").finally(() => replace(part, copy("right")));
  });

check("without both databases and the user key: a degraded backup, and a restore that loses no write", async () => {
  const keys = await changed();
  const none = { other: "", older: "" };
  for (const name of ["manager", "auth"]) damage(databaseOf(name), "emptied", none);
  await fail(place, /cannot read the database manager.*--allow-degraded/, "backup", copy("degraded.backup"));
  await succeed(place, "backup", copy("degraded.backup"), "--allow-degraded");
  expect(await succeed(place, "backup", "verify", copy("degraded.backup"))).toContain("auth is not in the backup");
  await fail(place, /taken without the database manager/, "restore", copy("degraded.backup"), "--only", "manager");
  damage(inData("secrets/user-key"), "removed", none);
  await succeed(place, "restore", copy("second.backup"), "--only", "manager,auth,keys");
  const { url } = (await start(place)).started.client;
  await healthy(place);
  await account.deposit();
  const statusWith = async (key: string) => (await callUntilAnswered({ url, key }, "balance", { customer: 1 })).status;
  expect([await statusWith(keys.added), await statusWith(keys.revoked)]).toEqual([200, 401]);
  expect(await succeed(place, "people", "list")).toContain("admin@redoubt.local");
  await succeed(place, "audit", "verify");
  await until("the restore's audit entry", LIMIT_MS, async () =>
    (await succeed(place, "audit", "list")).includes("Restore only manager, auth, keys from") ? true : undefined,
  );
  await stop(place);

  place.data = copy("restored");
  await succeed(place, "restore", join(place.data, "..", "degraded.backup"));
  await fail(place, /manager's database is refused: it is empty/, "up", "--detach");
  await succeed(place, "database", "accept", "manager");
  expect(await succeed(place, "up", "--detach")).toContain("warning: the login database is refused");
  expect([await statusWith(keys.added), await statusWith(keys.revoked)]).toEqual([200, 401]);
});
