/**
 * A baseline that implements SmallBank's transfer on Postgres: one transaction with an idempotency key, acknowledged
 * when the log is on the disks of a primary and its one synchronous standby. The transaction is a database function, so
 * it takes one round trip. Arguments: the bank's bundle, a data folder, and the ports of the service, the primary and
 * the standby. Both databases exit with this process.
 */
import { execFileSync } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { type PostgresSettings, startPostgres } from "@redoubt/cluster/bench";
import pg from "pg";
import { openingBalances } from "./bank.ts";
import { contractOf, type ServiceReply, serveOverHttp } from "./http-service.ts";

const [bundle = "", folder = "", port = "0", primaryPort = "0", standbyPort = "0"] = process.argv.slice(2);
const DATABASE = "bank";
const CONNECTIONS = 50;
const STANDBY = "standby";
const REPLICATION_TIMEOUT_MS = 30_000;

const settings: PostgresSettings = {
  wal_level: "replica",
  max_wal_senders: 4,
  max_connections: CONNECTIONS + 10,
  shared_buffers: "128MB",
  max_wal_size: "1GB",
};

/** Rows are locked in the order of their numbers, so that no two transfers wait for each other. */
const SCHEMA = `
CREATE TABLE account (customer bigint PRIMARY KEY, checking bigint NOT NULL CHECK (checking >= 0), savings bigint NOT NULL);
CREATE TABLE request (key text PRIMARY KEY, checking bigint NOT NULL);
CREATE FUNCTION transfer(request_key text, source bigint, target bigint, amount bigint) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
  known bigint;
  remaining bigint;
BEGIN
  SELECT request.checking INTO known FROM request WHERE key = request_key;
  IF FOUND THEN RETURN known; END IF;
  PERFORM 1 FROM account WHERE customer IN (source, target) ORDER BY customer FOR UPDATE;
  UPDATE account SET checking = checking - amount WHERE customer = source RETURNING checking INTO remaining;
  UPDATE account SET checking = checking + amount WHERE customer = target;
  INSERT INTO request VALUES (request_key, remaining);
  RETURN remaining;
END $$`;

const contract = contractOf(bundle);

async function prepare(url: string): Promise<void> {
  const client = new pg.Client({ connectionString: url });
  await client.connect();
  await client.query(SCHEMA);
  const rows = [...openingBalances(contract)].map(([customer, balance]) => ({ customer, ...balance }));
  await client.query(
    "INSERT INTO account SELECT customer, checking, savings FROM json_populate_recordset(null::account, $1)",
    [JSON.stringify(rows)],
  );
  await client.end();
}

/** There is no `pg_basebackup` among the programs that are installed: the standby begins as a copy of the stopped primary. */
async function startPair(): Promise<{ readonly url: string; readonly stop: () => Promise<void> }> {
  const primary = {
    dataDirectory: join(folder, "primary"),
    port: Number(primaryPort),
    databases: [DATABASE],
    dieWithParent: true,
  };
  const first = await startPostgres({ ...primary, settings });
  await prepare(first.url(DATABASE));
  await first.stop();
  const copy = `${first.dataDirectory}-standby`;
  execFileSync("cp", ["-a", first.dataDirectory, copy]);
  writeFileSync(join(copy, "cluster", "standby.signal"), "");
  const running = await startPostgres({ ...primary, settings: { ...settings, synchronous_standby_names: STANDBY } });
  const { username, password, port: from } = new URL(running.url(DATABASE));
  const source = `host=127.0.0.1 port=${from} user=${username} password=${password} application_name=${STANDBY}`;
  const standby = await startPostgres({
    ...primary,
    dataDirectory: copy,
    port: Number(standbyPort),
    settings: { ...settings, primary_conninfo: source },
  });
  return {
    url: running.url(DATABASE),
    async stop() {
      // The primary would wait for a standby that is gone.
      await running.stop();
      await standby.stop();
      rmSync(copy, { recursive: true, force: true });
    },
  };
}

async function isSynchronous(pool: pg.Pool): Promise<boolean> {
  const { rows } = await pool.query("SELECT 1 FROM pg_stat_replication WHERE sync_state = 'sync'");
  return rows.length === 1;
}

const pair = await startPair();
const pool = new pg.Pool({ connectionString: pair.url, max: CONNECTIONS });
// At the end the primary may say good-bye on a connection that is just being closed.
pool.on("error", () => undefined);
const end = performance.now() + REPLICATION_TIMEOUT_MS;
while (!(await isSynchronous(pool))) {
  if (performance.now() > end) throw new Error("the standby does not follow the primary");
  await pause(50);
}

async function serve(operation: string, input: unknown, key: string): Promise<ServiceReply> {
  if (operation === "balance") {
    const { customer } = input as { customer: number };
    const text = "SELECT checking, savings FROM account WHERE customer = $1";
    const { rows } = await pool.query({ name: "balance", text, values: [customer] });
    return { status: 200, body: { customer, checking: Number(rows[0].checking), savings: Number(rows[0].savings) } };
  }
  if (operation !== "transfer") return { status: 404, body: { title: "Only transfer and balance are served" } };
  const { from, to, amount } = input as { from: number; to: number; amount: number };
  const text = "SELECT transfer($1, $2, $3, $4) AS checking";
  const { rows } = await pool.query({ name: "transfer", text, values: [key, from, to, amount] });
  return { status: 200, body: { from, to, amount, checking: Number(rows[0].checking) } };
}

serveOverHttp(contract, Number(port), serve, async () => {
  await pool.end();
  await pair.stop();
});
