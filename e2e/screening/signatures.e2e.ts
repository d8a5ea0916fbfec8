/** Learning on a real cluster, through the command line: a signature, its backtest and modes, a failover, and the switches. */
import { expect } from "vitest";
import { craftedBody, reworded } from "../support/attack.mjs";
import { serversOf, status } from "../cluster/cluster.mjs";
import { check, useCluster } from "../cluster/harness.mjs";
import { send } from "../cluster/http.mjs";
import { redoubt, redoubtJson, until } from "../cluster/place.mjs";

const LIMIT_MS = 120_000;
const { place, caller } = useCluster(["--degree", "traffic-regulator=2", "--setting", "exactSignaturesOnly=0"]);
const json = async (...args: string[]) => (await redoubtJson(place, args)).value;
const learned = async () => (await json("signatures")).filter(({ kind }: { kind: string }) => kind === "learned");
const enforced = async () => (await learned()).find(({ mode }: { mode: string }) => mode === "enforce");

let clients = 0;
/** Imports a statement as a new client from a new address, and returns the status. */
async function importAs(name: string, body: string): Promise<number> {
  const { key } = await json("client", "add", name);
  const from = { url: caller.url, key, localAddress: `127.9.7.${++clients}` };
  return until(`an answer to ${name}`, LIMIT_MS, async () => {
    const reply = await send(from, "/v1/operations/import-statement", { body, limitMs: LIMIT_MS }).catch(
      () => undefined,
    );
    return reply && reply.status !== 401 && reply.status < 500 ? reply.status : undefined;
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
  expect((await enforced()).hits).toBe(1);
  expect(JSON.stringify(await json("hosts"))).not.toContain("trudy");
  const report = await json("signatures", "learning", requestId);
  expect(report).toMatchObject({ state: "done", signatures: expect.arrayContaining([signatureId]) });
  return `${summary}; ${report.runs} runs in ${report.durationMs} ms`;
});

const changed = check("enforcing a signature again needs a backtest", [taught], async () => {
  const { signatureId } = await enforced();
  await json("signatures", "mode", signatureId, "count");
  const refused = await redoubt(["signatures", "mode", signatureId, "enforce", "--data", place.data], LIMIT_MS);
  expect(refused.code).toBe(1);
  const { verified, quarantined } = await json("signatures", "backtest", signatureId);
  expect([verified.matched, quarantined.matched]).toEqual([0, 2]);
  await json("signatures", "mode", signatureId, "enforce");
});

const failedOver = check("the signature and a pause survive a failover of the regulator", [changed], async () => {
  expect(await json("pause", "blocking", "--reason", "under test")).toMatchObject({ isApplied: true });
  expect(await json("hosts", "policy", "strict")).toEqual({ policy: "strict", isFixed: false, isApplied: true });
  const primary = await until("a backup without lag", LIMIT_MS, async () => {
    const regulators = serversOf(await status(place)).filter(({ component }) => component === "traffic-regulator");
    const isCurrent = regulators.some((server) => "lag" in server && server.lag === 0);
    return isCurrent ? regulators.find(({ role }) => role === "primary") : undefined;
  });
  process.kill(Number(primary.pid), "SIGKILL");
  expect(await importAs("oscar", reworded("Yet other words"))).toBe(403);
  expect((await until("the signature", LIMIT_MS, enforced)).hits).toBeGreaterThanOrEqual(1);
  expect((await status(place)).paused).toMatchObject([{ what: "blocking", reason: "under test" }]);
  await json("resume", "blocking");
  expect(await json("hosts", "policy")).toEqual({ policy: "strict", isFixed: false });
  expect((await status(place)).paused).toBeUndefined();
  expect(JSON.stringify(await json("audit", "list"))).toContain("Pause automatic blocking");
});

check("exact and learned signatures can be removed", [failedOver], async () => {
  for (const { signatureId } of await json("signatures")) await json("signatures", "remove", signatureId);
  expect(await json("signatures")).toEqual([]);
});
