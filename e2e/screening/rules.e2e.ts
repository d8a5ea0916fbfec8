/** Screening rules on a real cluster, through the command line: actions, backtests, failovers, and backup and restore. */
import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { poll, soon } from "../torture/administration.mjs";
import { start, stop } from "../cluster/cluster.mjs";
import { check, checkShutdown, useCluster } from "../cluster/harness.mjs";
import { call, callUntilAnswered } from "../cluster/http.mjs";
import { redoubt, redoubtJson } from "../cluster/place.mjs";

const LIMIT_MS = 60_000;
const RESTORE_LIMIT_MS = 180_000;

const cluster = useCluster(["--degree", "traffic-regulator=2"]);
const { place, caller } = cluster;

const rule = async (...args: string[]) => (await redoubtJson(place, ["rule", ...args])).value;
const exitCodeOf = async (...args: string[]) => (await redoubt([...args, "--data", place.data], LIMIT_MS)).code;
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
  const file = join(place.data, "rules.json");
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
  await soon("the release", LIMIT_MS, async () => (await exitCodeOf(...release)) === 0 || undefined);
  expect((await deposit(2, 1, key)).status).toBe(200);
});

const failover = check("the backup regulator enforces the rules, and hits are counted once", [imported], async () => {
  const primary = await soon("a primary and a backup regulator", LIMIT_MS, async () => {
    const up = (await poll(place)).servers.filter(
      ({ component, state }) => component === "traffic-regulator" && state === "up",
    );
    return up.length === 2 ? up.find(({ role }) => role === "primary") : undefined;
  });
  await redoubtJson(place, ["server", "stop", primary.name, "--kill", "--force"]);
  expect(await statuses()).toEqual([403, 200]);
  expect(await rule("show", "large")).toMatchObject({ hits: 2, problem: null });
  expect((await rule("backtest", "large")).verified.matched, "the backup has the inputs too").toBe(1);
  await redoubtJson(place, ["server", "start", primary.name]);
  await soon("every server is up", LIMIT_MS, async () => (await poll(place)).short.length === 0 || undefined);
});

check("a restored cluster has the rules with their hits and history", [failover], async () => {
  const exported = await rule("export");
  const file = join(place.data, "saved.backup");
  await redoubtJson(place, ["backup", file], { limitMs: RESTORE_LIMIT_MS });
  await stop(place);
  place.data = join(place.data, "restored");
  await redoubtJson(place, ["restore", file, "--port-base", String(place.portBase)], { limitMs: RESTORE_LIMIT_MS });
  await start(place);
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
