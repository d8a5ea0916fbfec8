/**
 * A cluster whose databases are all on one external server: Debian's PostgreSQL in America/New_York, behind Debian's PgBouncer in
 * transaction mode with TLS, for a user that owns only a schema of its name.
 */
import { strict as assert } from "node:assert";
import { randomUUID } from "node:crypto";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll } from "vitest";
import { hasPgBouncer, startPgBouncer } from "../../apps/cluster/src/adapters/testing/debian-pgbouncer.ts";
import { PASSWORD, startDebianPostgres } from "../../apps/cluster/src/adapters/testing/debian-postgres.ts";
import { selfSigned } from "../../apps/cluster/src/adapters/testing/self-signed.ts";
import { attack } from "../support/attack.mjs";
import { openWebhookReceiver } from "../support/webhook-receiver.mjs";
import { balance } from "../load/bank.mjs";
import { start, status, stop } from "../cluster/cluster.mjs";
import { check, usePlace } from "../cluster/harness.mjs";
import { callUntilAnswered } from "../cluster/http.mjs";
import { redoubtJson, until } from "../cluster/place.mjs";
import { addSubscription, verifySubscription } from "../cluster/scenes.mjs";

const USER = "redoubt";
const NAMES = ["master-1", "master-2", "master-3", "manager", "auth"];
const ALERT_LIMIT_MS = 10_000;
const LIMIT_MS = 30_000;
const RESTORE_LIMIT_MS = 180_000;
const CUSTOMER = 470;

/** @type {NonNullable<Awaited<ReturnType<typeof startDebianPostgres>>>} */
let postgres;
/** @type {Awaited<ReturnType<typeof startPgBouncer>>} */
let pooler;
/** @type {any} what `redoubt up` printed */
let started;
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

const place = usePlace("external");
/** @param {string[]} args */
const command = async (...args) => (await redoubtJson(place, args, { limitMs: RESTORE_LIMIT_MS })).value;

const running = check("the cluster starts on the external server, and runs no database of its own", async () => {
  const authority = join(place.data, "..", "database.crt");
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
  ({ started } = await start(place, flags));
  assert.deepEqual((await status(place)).postgres, []);
  assert.equal(existsSync(join(place.data, "postgres")), false);
  return postgres.version;
});

check("an alert arrives on time", [running], async () => {
  const { subscriptionId } = await addSubscription(place, receiver.url);
  const code = await until("the verification code", ALERT_LIMIT_MS, async () => receiver.received[0]?.code);
  await verifySubscription(place, subscriptionId, code);
  assert.equal((await attack(place, started.client.url, { client: "mallory", address: "127.9.0.7" })).status, 403);
  const refusedAt = performance.now();
  await until("the alert", ALERT_LIMIT_MS, async () =>
    receiver.received.find(({ incident }) => incident?.stage === "opened"),
  );
  return `${Math.round(performance.now() - refusedAt)} ms after the attack was refused`;
});

check("a console login reaches the audit log with the right time", [running], async () => {
  const { url, email, password } = started.console;
  const login = await fetch(`${url}/api/auth/sign-in/email`, {
    method: "POST",
    headers: { "content-type": "application/json", origin: url },
    body: JSON.stringify({ email, password }),
  });
  assert.equal(login.status, 200, await login.text());
  const ages = `SELECT extract(epoch FROM now() - at)::float8 AS seconds FROM ${USER}."AuditEntry" WHERE action LIKE 'login.%'`;
  const { seconds } = await until("the audit entry", LIMIT_MS, async () => (await postgres.query(ages, "manager"))[0]);
  assert.ok(Math.abs(Number(seconds)) < LIMIT_MS / 1000, `it is dated ${seconds} s ago`);
});

check("a backup through the pooler leaves no lock, and restores onto bundled databases", [running], async () => {
  const input = { customer: CUSTOMER, account: "checking", amount: 5 };
  const reply = await callUntilAnswered(started.client, "deposit", input, { idempotencyKey: randomUUID() });
  assert.equal(reply.status, 200, reply.text);
  const saved = await balance(started.client, CUSTOMER);
  const clients = (await command("client", "list")).map((/** @type {{ client: string }} */ { client }) => client);
  const file = join(place.data, "..", "external.backup");
  await command("backup", file);
  await stop(place);
  assert.deepEqual(await postgres.query("SELECT objid FROM pg_locks WHERE locktype = 'advisory'"), []);

  place.data = join(place.data, "..", "restored");
  // The start must find the build that the restore used, whichever one the suite prefers.
  delete process.env.REDOUBT_POSTGRES;
  await command("restore", file, "--postgres", "npm");
  await start(place);
  assert.deepEqual(await balance(started.client, CUSTOMER), saved);
  assert.deepEqual(
    (await command("client", "list")).map((/** @type {{ client: string }} */ { client }) => client),
    clients,
  );
  await command("audit", "verify");
  const [build, ...others] = (await status(place)).postgres;
  assert.deepEqual([build.source, build.major, build.databases, others], ["npm", 18, [...NAMES].sort(), []]);
});
