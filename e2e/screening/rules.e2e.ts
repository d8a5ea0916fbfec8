/** Screening rules on a real cluster, through the command line: actions, backtests, failovers, and backup and restore. */
import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { call, callUntilAnswered } from "../harness/http.ts";
import { check, checkShutdown, useCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";

const LIMIT_MS = 60_000;

const cluster = useCluster(["--degree", "traffic-regulator=2"]);
const { caller } = cluster;

const rule = (...args: string[]) => cluster.redoubt("rule", ...args);
const exitCodeOf = async (...args: string[]) => (await cluster.command([...args])).code;
const input = (customer: number, amount: number) => ({ customer, account: "checking", amount });
const deposit = (customer: number, amount: number, idempotencyKey = randomUUID()) =>
  callUntilAnswered(caller, "deposit", input(customer, amount), { idempotencyKey, deadlineMs: LIMIT_MS });
const statuses = async () => [(await deposit(1, 6_000)).status, (await deposit(1, 5)).status];

const enforced = check("a rule is backtested and enforced, and a retry still gets its reply", async () => {
  const key = randomUUID();
  const original = await deposit(1, 6_000, key);
  await deposit(1, 5);
  expect(await exitCodeOf("rule", "add", "large", "input.amount >", "--action", "reject")).toBe(2);
  await rule("add", "large", 'operation == "deposit" && input.amount > 5000', "--action", "reject");
  expect(await exitCodeOf("rule", "enforce", "large"), "not backtested").toBe(1);
  expect((await rule("backtest", "large")).verified).toMatchObject({
    matched: 1,
    matches: [{ requestId: original.headers["redoubt-request-id"] }],
  });
  await rule("enforce", "large", "--reason", "no limit in the handler");
  expect(await statuses()).toEqual([403, 200]);
  expect((await deposit(1, 6_000, key)).text).toBe(original.text);
  expect(await rule("show", "large")).toMatchObject({ mode: "enforce", hits: 1, origin: "command line" });
});

const imported = check("imported rules hold, isolate and limit requests", [enforced], async () => {
  const on = (customer: number) => ({
    expression: `operation == "deposit" && input.customer == ${customer}`,
    mode: "enforce",
  });
  const rules = [
    { ...on(2), name: "held", action: "hold" },
    { ...on(3), name: "lane", action: "suspect" },
    { ...on(4), name: "rate", action: "reject", rate: { limit: 2, seconds: 3_600 } },
  ];
  const file = join(cluster.data, "rules.json");
  writeFileSync(file, JSON.stringify({ format: "redoubt-rules/1", rules }));
  expect(await rule("import", file, "--dry-run")).toMatchObject({ shadowed: ["held", "lane", "rate"] });
  expect(await rule("import", file, "--skip-backtest")).toMatchObject({ created: ["held", "lane", "rate"] });

  const key = randomUUID();
  const held = await deposit(2, 1, key);
  expect([held.status, (await deposit(3, 1)).status]).toEqual([202, 200]);
  const limited = [];
  for (let count = 0; count < 3; count++) limited.push((await call(caller, "deposit", input(4, 1))).status);
  expect(limited).toEqual([200, 200, 429]);
  const release = ["quarantine", "release", held.json.requestId];
  await until("the release", LIMIT_MS, async () => (await exitCodeOf(...release)) === 0);
  expect((await deposit(2, 1, key)).status).toBe(200);
});

const failover = check("the backup regulator enforces the rules, and hits are counted once", [imported], async () => {
  const primary = await cluster.primary("traffic-regulator");
  await cluster.redoubt("server", "stop", primary.name, "--kill", "--force");
  expect(await statuses()).toEqual([403, 200]);
  expect(await rule("show", "large")).toMatchObject({ hits: 2, problem: null });
  expect((await rule("backtest", "large")).verified.matched, "the backup has the inputs too").toBe(1);
  await cluster.redoubt("server", "start", primary.name);
  await cluster.complete(LIMIT_MS);
});

check("a restored cluster has the rules with their hits and history", [failover], async () => {
  const exported = await rule("export");
  const file = join(cluster.data, "saved.backup");
  await cluster.redoubt("backup", file);
  await cluster.stop();
  cluster.data = join(cluster.data, "restored");
  await cluster.redoubt("restore", file, "--allow-revoked-credentials", "--port-base", String(cluster.portBase));
  await cluster.start();
  expect(await statuses()).toEqual([403, 200]);
  expect(await rule("export")).toEqual(exported);
  expect((await rule("show", "large")).hits).toBe(3);
  await rule("remove", "large");
  expect(await statuses()).toEqual([200, 200]);
  expect(await rule("history", "large")).toMatchObject([
    { change: "removed" },
    { change: "changed", reason: "no limit in the handler" },
    { change: "created" },
  ]);
});

checkShutdown(cluster);
