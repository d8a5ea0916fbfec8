/**
 * Runs a release, fills its cluster, and stores a backup of it: `node e2e/stored/make-backup.ts COMMIT FOLDER [PORT_BASE]`.
 * The stopped cluster stays in FOLDER/COMMIT. Its keys and passwords are made for it, and protect nothing.
 */
import { strict as assert } from "node:assert";
import { execFileSync } from "node:child_process";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { freePortBlock } from "../../tooling/setup/ports.mjs";
import { ApplicationFolders, type Edit } from "../applications/application-folders.ts";
import { type Caller, call, callUntilAnswered, closeConnections, type Json, send } from "../harness/http.ts";
import { LocalCluster } from "../harness/local-cluster.ts";
import { builtRelease } from "../harness/release.ts";
import { pause, until } from "../harness/wait.ts";
import { balance } from "../load/bank.ts";
import { Browser } from "../support/cookie-browser.ts";
import { openWebhookReceiver } from "../support/webhook-receiver.ts";
import {
  BLOCKED_ADDRESS,
  type Contents,
  CUSTOMERS,
  keepBackup,
  REJECTED_AMOUNT,
  RELEASES,
  WEBHOOK_PORT,
} from "./releases.ts";

/** Paced so that each gets a slot, these are enough for masters and regulator to write a checkpoint when they stop. */
const TRANSFERS = 270;
const HELD_AMOUNT = 4_242;
const LIMIT_MS = 40_000;
const FEW_CUSTOMERS: Edit[] = [
  { file: "contract.ts", from: "GENESIS_CUSTOMERS = 1000", to: `GENESIS_CUSTOMERS = ${CUSTOMERS}` },
];

const [commit = "", folder = "", portBase = await freePortBlock()] = process.argv.slice(2);
const format = RELEASES[commit] ?? assert.fail(`expected one of ${Object.keys(RELEASES)}`);
const checkout = await builtRelease(commit);
const cluster = new LocalCluster({ data: join(folder, commit), portBase: Number(portBase), checkout });
const sources = new ApplicationFolders(join(checkout, "examples", "bank"));
const receiver = await openWebhookReceiver(WEBHOOK_PORT);

async function transfer(index: number): Promise<Contents["answered"][number]> {
  const key = `transfer-${index}`;
  const input = { from: 1 + (index % 15), to: 1 + ((index + 4) % 15), amount: 1 + index };
  const { status, text } = await callUntilAnswered(cluster.caller, "transfer", input, { idempotencyKey: key });
  assert.equal(status, 200, text);
  return { key, input, reply: text };
}

async function addClient(name: string, localAddress: string): Promise<Caller> {
  const caller = { ...cluster.caller, key: (await cluster.redoubt("client", "add", name)).key, localAddress };
  await until(
    `the key of ${name}`,
    LIMIT_MS,
    async () => (await call(caller, "balance", { customer: 1 })).status === 200,
  );
  return caller;
}

const quarantined = async (): Promise<string[]> => (await cluster.quarantine()).map(({ requestId }) => requestId);

/** Returns the ID of the request that the work gets into quarantine. */
async function quarantine(work: () => Promise<unknown>): Promise<string> {
  const before = await quarantined();
  await work();
  return until("a quarantined request", LIMIT_MS, async () => (await quarantined()).find((id) => !before.includes(id)));
}

async function attack(): Promise<void> {
  const attacker = await addClient("mallory", "127.9.0.7");
  const body = readFileSync(join(checkout, "examples/bank/attacks/import-statement.json"), "utf8");
  const options = { body, headers: { "idempotency-key": "attack" }, limitMs: LIMIT_MS };
  const isRejected = async () => (await send(attacker, "/v1/operations/import-statement", options)).status === 403;
  await quarantine(() => until("the attack is rejected", LIMIT_MS, isRejected));
}

async function subscribe(): Promise<string> {
  const { add, verify } = cluster.api.subscriptions;
  const { subscriptionId } = await add.mutate({ channel: "webhook", address: receiver.url, minimumSeverity: "info" });
  await verify.mutate({ subscriptionId, code: await until("the code", LIMIT_MS, () => receiver.received[0]?.code) });
  return subscriptionId;
}

async function addUser(): Promise<Contents["users"][number]> {
  const user = { email: "olga@example.org", password: "a long enough password" };
  const { link } = await cluster.redoubt(format < 16 ? "people" : "user", "invite", user.email, "--role", "operator");
  const choice = { token: new URL(link).hash.slice(1), newPassword: user.password };
  assert.equal((await new Browser(() => cluster.access.url).ask("auth/reset-password", choice)).status, 200);
  return user;
}

/** One held request is released, and another stays held. */
async function screen(): Promise<Pick<Contents, "rules" | "released">> {
  const rules = { reject: REJECTED_AMOUNT, hold: HELD_AMOUNT };
  for (const [action, amount] of Object.entries(rules)) {
    const flags = ["--action", action, "--mode", "enforce", "--skip-backtest"];
    await cluster.redoubt("rule", "add", action, `operation == "deposit" && input.amount == ${amount}`, ...flags);
  }
  const carol = await addClient("carol", "127.9.0.8");
  const hold = (customer: number) =>
    quarantine(() => call(carol, "deposit", { customer, account: "savings", amount: HELD_AMOUNT }, `held-${customer}`));
  const { savings } = await balance(cluster.caller, 16);
  const released = await hold(16);
  await cluster.redoubt("quarantine", "release", released);
  await until("the released deposit", LIMIT_MS, async () => (await balance(cluster.caller, 16)).savings > savings);
  await hold(17);
  return { rules: Object.keys(rules), released };
}

async function planRepair(client: string, customer: number) {
  const deposit = { customer, account: "savings", amount: 500 };
  assert.equal((await callUntilAnswered(await addClient(client, "127.9.0.6"), "deposit", deposit)).status, 200);
  // A later request, which the repair executes again.
  await callUntilAnswered(cluster.caller, "deposit", { ...deposit, amount: 7 });
  const { id } = await cluster.redoubt("repair", "plan", "--client", client);
  return { id, customer, amount: deposit.amount };
}

async function repair(): Promise<NonNullable<Contents["repairs"]>> {
  const applied = await planRepair("eve", 18);
  await cluster.redoubt("repair", "apply", String(applied.id), "--reason", "a wrong deposit");
  return { applied, planned: await planRepair("trudy", 19) };
}

async function fill(): Promise<Contents> {
  await cluster.start(["--app", sources.make(1, FEW_CUSTOMERS), ...(format > 1 ? ["--production"] : [])]);
  const { email, password } = cluster.access;
  const subscriptionId = await subscribe();
  const first = await transfer(0);
  for (let index = 1; index < TRANSFERS; index++) await Promise.all([transfer(index), pause(110)]);
  await attack();
  const users = [{ email, password }, ...(format > 1 ? [await addUser()] : [])];
  if (format > 1)
    await cluster.redoubt(...(format < 16 ? ["hosts", "block"] : ["block", "add"]), BLOCKED_ADDRESS, "--forever");
  const screening = format >= 11 && (await screen());
  closeConnections();
  await cluster.redoubt("down");
  await cluster.start();
  await cluster.redoubt("app", "deploy", sources.make(2, FEW_CUSTOMERS));
  const answered = [first, await transfer(TRANSFERS)];
  const repairs = format >= 15 && { repairs: await repair() };
  const balances: unknown[] = [];
  for (let customer = 1; customer <= CUSTOMERS; customer++) balances.push(await balance(cluster.caller, customer));
  const { versions } = await cluster.redoubt("state", "show", "account/1");
  const memory = join(cluster.data, "nodes/node-1/configuration-manager-1/memory.json");
  return {
    madeAt: new Date().toISOString(),
    clientKey: cluster.caller.key,
    users,
    clients: (await cluster.redoubt("client", "list")).map(({ client }: Json) => client),
    balances,
    history: versions.filter(({ c2 }: Json) => c2).map(({ number, c1, c2 }: Json) => ({ number, c1, c2 })),
    answered,
    versions: JSON.parse(readFileSync(memory, "utf8")).applications.known,
    quarantined: await quarantined(),
    subscriptionId,
    auditEntries: (await cluster.api.audit.list.query({ limit: 1 })).total,
    hasBlock: format > 1,
    ...screening,
    ...repairs,
  };
}

/** The first release had no backup command, so the second one saves a copy of its stopped folder, which migrates nothing. */
async function backUp(file: string): Promise<void> {
  if (format > 1) return void (await cluster.redoubt("backup", ...(format < 11 ? [] : ["create"]), file));
  await cluster.redoubt("down");
  const data = `${cluster.data}.copy`;
  execFileSync("cp", ["-a", cluster.data, data]);
  await cluster.with({ data, checkout: await builtRelease("742ba4d") }).redoubt("backup", file);
  rmSync(data, { recursive: true });
}

try {
  const [contents, file] = [await fill(), `${cluster.data}.backup`];
  await backUp(file);
  keepBackup(commit, file, contents);
  rmSync(file);
} finally {
  closeConnections();
  await cluster.stop();
  await receiver.close();
  sources.remove();
}
