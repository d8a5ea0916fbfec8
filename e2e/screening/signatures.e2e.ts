/** Learning on a real cluster, through the command line: a signature, its backtest and modes, a failover, and the switches. */
import { expect } from "vitest";
import { type Json, send } from "../harness/http.ts";
import { check, useCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { craftedBody, reworded } from "../support/attack.ts";

const LIMIT_MS = 120_000;
const cluster = useCluster(["--degree", "traffic-regulator=2"]);

const learned = async () =>
  (await cluster.api.signatures.list.query()).filter(({ kind }: { kind: string }) => kind === "learned");
const enforced = async (): Promise<Json> => (await learned()).find(({ mode }: { mode: string }) => mode === "enforce");

let clients = 0;
/** Imports a statement as a new client from a new address, and returns the status. */
async function importAs(name: string, body: string): Promise<number> {
  const from = await cluster.addClient(name, `127.9.7.${++clients}`);
  return until(`an answer to ${name}`, LIMIT_MS, async () => {
    const reply = await send(from, "/v1/operations/import-statement", { body, limitMs: LIMIT_MS });
    return reply.status !== 401 && reply.status < 500 ? reply.status : undefined;
  });
}

const taught = check("one attack yields a signature that rejects a variant and blocks nobody", async () => {
  const line = { date: "2026-10-31", text: "Savings", amount: 25, metadata: { category: "savings" } };
  for (const customer of [1, 2, 3])
    expect(await importAs(`honest-${customer}`, JSON.stringify({ customer, lines: [line] }))).toBe(200);
  expect(await importAs("mallory", craftedBody)).toBe(403);
  const { signatureId, summary, requestId } = await until("a confirmed signature", LIMIT_MS, enforced);
  expect(summary).toContain("__proto__");
  expect(await importAs("trudy", reworded("Other words"))).toBe(403);
  await expect.poll(enforced, { timeout: 5_000 }).toMatchObject({ hits: 1 });
  expect(JSON.stringify(await cluster.redoubt("block"))).not.toContain("trudy");
  const report = await cluster.redoubt("signature", "learning", requestId);
  expect(report).toMatchObject({ state: "done", signatures: expect.arrayContaining([signatureId]) });
  return `${summary}; ${report.runs} runs in ${report.durationMs} ms`;
});

const changed = check("enforcing a signature again needs a backtest", [taught], async () => {
  const { signatureId } = await enforced();
  await cluster.redoubt("signature", "mode", signatureId, "count");
  const refused = await cluster.command(["signature", "mode", signatureId, "enforce"]);
  expect(refused.code).toBe(1);
  const { verified, quarantined } = await cluster.redoubt("signature", "backtest", signatureId);
  expect([verified.matched, quarantined.matched]).toEqual([0, 2]);
  await cluster.redoubt("signature", "mode", signatureId, "enforce");
});

const failedOver = check("the signature and a pause survive a failover of the regulator", [changed], async () => {
  expect(await cluster.redoubt("quarantine", "pause", "blocking", "--reason", "under test")).toMatchObject({
    isApplied: true,
  });
  expect(await cluster.redoubt("block", "policy", "strict")).toEqual({
    policy: "strict",
    isFixed: false,
    isApplied: true,
  });
  const primary = await until("a backup without lag", LIMIT_MS, async () => {
    const regulators = await cluster.servers("traffic-regulator");
    const isCurrent = regulators.some((server) => "lag" in server && server.lag === 0);
    return isCurrent ? regulators.find(({ role }) => role === "primary") : undefined;
  });
  process.kill(Number(primary.pid), "SIGKILL");
  expect(await importAs("oscar", reworded("Yet other words"))).toBe(403);
  expect((await until("the signature", LIMIT_MS, enforced)).hits).toBeGreaterThanOrEqual(1);
  expect((await cluster.status()).paused).toMatchObject([{ what: "blocking", reason: "under test" }]);
  await cluster.redoubt("quarantine", "resume", "blocking");
  expect(await cluster.redoubt("block", "policy")).toEqual({ policy: "strict", isFixed: false });
  expect((await cluster.status()).paused).toBeUndefined();
  expect(JSON.stringify(await cluster.redoubt("audit", "list"))).toContain("Pause automatic blocking");
});

check("exact and learned signatures can be removed", [failedOver], async () => {
  for (const { signatureId } of await cluster.redoubt("signature"))
    await cluster.redoubt("signature", "remove", signatureId);
  expect(await cluster.redoubt("signature")).toEqual([]);
});
