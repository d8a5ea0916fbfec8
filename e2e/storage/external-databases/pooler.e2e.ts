/**
 * A cluster whose databases are all on one external server: Debian's PostgreSQL in America/New_York, behind Debian's PgBouncer in
 * transaction mode with TLS, for a user that owns only a schema of its name.
 */
import { strict as assert } from "node:assert";
import { randomUUID } from "node:crypto";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect } from "vitest";
import { hasPgBouncer, startPgBouncer } from "../../../apps/cluster/src/adapters/testing/debian-pgbouncer.ts";
import { PASSWORD, startDebianPostgres } from "../../../apps/cluster/src/adapters/testing/debian-postgres.ts";
import { selfSigned } from "../../../apps/cluster/src/adapters/testing/self-signed.ts";
import { callUntilAnswered } from "../../harness/http.ts";
import { check, scratch, useStoppedCluster } from "../../harness/suite.ts";
import { until } from "../../harness/wait.ts";
import { balance } from "../../load/bank.ts";
import { attack } from "../../support/attack.ts";
import { postLogin } from "../../support/log-in.ts";
import { openWebhookReceiver } from "../../support/webhook-receiver.ts";

const USER = "redoubt";
const NAMES = ["master-1", "master-2", "master-3", "manager", "auth"];
const ALERT_LIMIT_MS = 10_000;
const LIMIT_MS = 30_000;
const CUSTOMER = 470;

let postgres: NonNullable<Awaited<ReturnType<typeof startDebianPostgres>>>;
let pooler: Awaited<ReturnType<typeof startPgBouncer>>;

const tls = await selfSigned("127.0.0.1");
const receiver = await openWebhookReceiver();

beforeAll(async () => {
  const missing = "this part needs Debian's packages: apt install postgresql pgbouncer";
  assert.ok(hasPgBouncer(), missing);
  const settings = { timezone: "America/New_York", datestyle: "SQL, DMY" };
  postgres = (await startDebianPostgres({ settings })) ?? assert.fail(missing);
  await postgres.query(`CREATE ROLE ${USER} LOGIN PASSWORD '${PASSWORD}'`);
  for (const name of NAMES) {
    await postgres.create(name);
    await postgres.query(`CREATE SCHEMA AUTHORIZATION ${USER}`, name);
  }
  pooler = await startPgBouncer(postgres, [USER], tls);
});

afterAll(async () => {
  await receiver.close();
  await pooler?.stop();
  await postgres?.stop();
});

const cluster = useStoppedCluster("external");

const running = check("the cluster starts on the external server, and runs no database of its own", async () => {
  const authority = join(scratch.data, "database.crt");
  writeFileSync(authority, tls.certificate);
  process.env.SSL_CERT_FILE = authority;
  const modes = [
    "",
    "sslmode=require",
    `sslmode=verify-ca&sslrootcert=${authority}`,
    "sslrootcert=system",
    "sslrootcert=system",
  ];
  const flags = NAMES.flatMap((name, index) => ["--database", `${name}=${pooler.url(name, USER)}?${modes[index]}`]);
  await cluster.start(flags);
  expect((await cluster.status()).postgres).toStrictEqual([]);
  expect(existsSync(join(cluster.data, "postgres"))).toBe(false);
  return postgres.version;
});

check("an alert arrives on time", [running], async () => {
  await cluster.subscribe(receiver);
  expect((await attack(cluster, { client: "mallory", address: "127.9.0.7" })).status).toBe(403);
  const refusedAt = performance.now();
  await until("the alert", ALERT_LIMIT_MS, () =>
    receiver.received.find(({ incident }) => incident?.stage === "opened"),
  );
  return `${Math.round(performance.now() - refusedAt)} ms after the attack was refused`;
});

check("a console login reaches the audit log with the right time", [running], async () => {
  const login = await postLogin(cluster.access);
  expect(login.status, await login.text()).toBe(200);
  const ages = `SELECT extract(epoch FROM now() - at)::float8 AS seconds FROM ${USER}."AuditEntry" WHERE action LIKE 'login.%'`;
  const { seconds } = await until("the audit entry", LIMIT_MS, async () => (await postgres.query(ages, "manager"))[0]);
  assert.ok(Math.abs(Number(seconds)) < LIMIT_MS / 1000, `it is dated ${seconds} s ago`);
});

check("a backup through the pooler leaves no lock, and restores onto bundled databases", [running], async () => {
  const input = { customer: CUSTOMER, account: "checking", amount: 5 };
  const reply = await callUntilAnswered(cluster.caller, "deposit", input, { idempotencyKey: randomUUID() });
  expect(reply.status, reply.text).toBe(200);
  const saved = await balance(cluster.caller, CUSTOMER);
  const clients = (await cluster.redoubt("client", "list")).map(({ client }: { client: string }) => client);
  const file = join(scratch.data, "external.backup");
  await cluster.redoubt("backup", file);
  await cluster.stop();
  expect(await postgres.query("SELECT objid FROM pg_locks WHERE locktype = 'advisory'")).toStrictEqual([]);

  cluster.data = join(scratch.data, "restored");
  // The start must find the build that the restore used, whichever one the suite prefers.
  delete process.env.REDOUBT_POSTGRES;
  await cluster.redoubt("restore", file, "--allow-revoked-credentials", "--postgres", "npm");
  await cluster.start();
  expect(await balance(cluster.caller, CUSTOMER)).toStrictEqual(saved);
  expect((await cluster.redoubt("client", "list")).map(({ client }: { client: string }) => client)).toStrictEqual(
    clients,
  );
  await cluster.redoubt("audit", "verify");
  const [build, ...others] = (await cluster.redoubt("status")).postgres;
  expect([build.source, build.major, build.databases, others]).toStrictEqual(["npm", 18, [...NAMES].sort(), []]);
});
