/** Retention on a real cluster under load: the policy, archiving, evidence, the explorer, the console, and a backup. */
import { existsSync, mkdirSync, readdirSync, renameSync, statSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect } from "vitest";
import { callUntilAnswered, closeConnections, type Json } from "../harness/http.ts";
import { after, check, scratch, useCluster, useStoppedCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { assertAnswered, deposited, Load, sumOfBalances } from "../load/bank.ts";
import { checkMasters } from "../service/state-checks.ts";
import { attack } from "../support/attack.ts";
import { inBrowser, logIn, openLive } from "../support/log-in.ts";
import { wipeMaster } from "./wipe-master.ts";

const WINDOW_MS = 10_000;
const LIMIT_MS = 60_000;
const SEGMENT_BYTES = 8 * 1024 * 1024;
const CALLERS = 50;

const cluster = useCluster(["--setting", `idempotencyWindowMs=${WINDOW_MS}`], "original");
const { caller } = cluster;
const restored = useStoppedCluster("restored");

let load: Load | undefined;
let opening = 0;
beforeAll(async () => {
  opening = await sumOfBalances(caller, 401, 420);
  load = new Load(caller, { first: 401, last: 420, ratePerSecond: 20 });
});
afterAll(() => load?.abandon());

const beside = (name: string): string => join(scratch.data, name);
const transfer = (from: number, idempotencyKey?: string) =>
  callUntilAnswered(caller, "transfer", { from, to: from + 1, amount: 1 }, idempotencyKey ? { idempotencyKey } : {});

type Overview = Awaited<ReturnType<typeof show>>;
const show = () => cluster.api.retention.show.query();
const when = (what: string, holds: (overview: Overview) => unknown): Promise<Overview> =>
  until(what, LIMIT_MS, async () => {
    const overview = await show();
    if (holds(overview)) return overview;
    throw new Error(JSON.stringify(overview));
  });
const droppedThrough = (at: number): Promise<Overview> =>
  when("the horizon has passed", ({ horizon }) => horizon && Date.parse(horizon.at) > at);

const isOff = check("retention is off at first, and a policy that cannot work is refused", async () => {
  await expect(cluster.api.retention.set.mutate({ maxAgeMs: 1_000 })).rejects.toThrow("idempotency window");
  const missing = { maxAgeMs: WINDOW_MS, archiveFolder: beside("missing") };
  await expect(cluster.api.retention.set.mutate(missing)).rejects.toThrow("missing: it does not exist");
  expect(await show()).toMatchObject({ policy: { maxAgeMs: null, maxBytes: null }, horizon: null });
});

let oldRequest = "";

const dropped = check("history older than the limit is dropped, and the change is audited", [isOff], async () => {
  mkdirSync(beside("archive"));
  await transfer(100);
  oldRequest = (await transfer(100, "old")).headers["redoubt-request-id"] as string;
  while ((await show()).replicas.some(({ historyBytes }) => (historyBytes ?? 0) < 1.1 * SEGMENT_BYTES))
    for (let round = 0; round < 5; round++)
      await Promise.all(Array.from({ length: CALLERS }, (_, index) => transfer(100 + 2 * index)));
  await cluster.redoubt("history", "retention", "set", "--max-age", "10s", "--archive", beside("archive"));
  renameSync(beside("archive"), beside("unmounted"));
  const { horizon } = await droppedThrough(Date.now() + 1_000);
  expect(JSON.stringify(await cluster.api.audit.list.query({ limit: 20 }))).toContain("Drop history older than 10 s");
  return `slot ${horizon?.slot}`;
});

const archived = check("segments wait while the archive folder is missing, and then move", [dropped], async () => {
  const failing = await when("the failure is shown", ({ replicas }) =>
    replicas.every(
      ({ unarchivedSegments, problem }) => Number(unarchivedSegments) > 0 && problem?.includes("does not exist"),
    ),
  );
  expect(JSON.stringify(await cluster.api.incidents.list.query({ limit: 20 }))).toContain(
    "Retention fails on state-rep",
  );
  const waiting = failing.replicas.flatMap(({ node, server }) => {
    const journal = join(cluster.data, "nodes", node, server, "journal");
    return readdirSync(journal).flatMap((name) => (name.endsWith(".dropped") ? join(journal, name) : []));
  });
  expect(waiting.length).toBeGreaterThanOrEqual(failing.replicas.length);
  renameSync(beside("unmounted"), beside("archive"));
  // The load keeps dropping segments, so the count need not reach zero until the horizon is held.
  await when(
    "those that waited are archived",
    ({ replicas }) => !waiting.some(existsSync) && replicas.every(({ problem }) => !problem),
  );
  const files = readdirSync(beside("archive"), { recursive: true, encoding: "utf8" });
  // The first segment was full, and has been compressed if later ones closed before it was dropped.
  const firsts = files.filter((name) => /\/0000000001-[0-9a-f]{16}\.(segment|archive)$/.test(name));
  expect(firsts.map((name) => statSync(join(beside("archive"), name)).size > 0.2 * SEGMENT_BYTES)).toEqual([
    true,
    true,
    true,
  ]);
});

const explored = check("the explorer says what was dropped, and the newest value is there", [dropped], async () => {
  const object = "account/100";
  const { versions, droppedBefore, older } = await cluster.api.state.show.query({ object, limit: 50 });
  expect({ count: versions.length, droppedBefore, older }).toEqual({
    count: 1,
    droppedBefore: expect.any(String),
    older: null,
  });
  const [{ number, c1, replicas }]: Json = versions;
  expect(replicas.map((copy: { c1: string }) => copy.c1)).toEqual([c1, c1, c1]);
  expect((await cluster.api.state.value.mutate({ object, number, c1, reason: "a test" })).confirmedBy).toHaveLength(3);
  const note = "Retention has dropped the history before";
  await expect(cluster.api.state.value.mutate({ object, number: 2, c1, reason: "a test" })).rejects.toThrow(note);
  await expect(cluster.api.requests.show.query({ requestId: oldRequest })).rejects.toThrow(note);
});

const reused = check("a key from before the horizon is a new request", [dropped, after([explored])], async () => {
  const again = await transfer(100, "old");
  expect([again.status, again.headers["idempotent-replayed"]]).toEqual([200, undefined]);
  expect((await transfer(100, "old")).headers["idempotent-replayed"]).toBe("true");
});

let attackId = "";

const held = check("an open incident holds the horizon", [dropped, after([archived, reused])], async () => {
  const attackedAt = Date.now();
  expect((await attack(cluster, { client: "mallory", address: "127.0.0.9" })).status).toBe(403);
  const { hold } = await when("the incident holds it", ({ hold }) => hold?.path?.startsWith("/quarantine/"));
  attackId = hold?.path?.split("/").at(-1) ?? "";
  const { horizon } = await when("twice the limit has passed", () => Date.now() > attackedAt + 2 * WINDOW_MS);
  expect(Date.parse(horizon?.at ?? "")).toBeLessThan(attackedAt);
  await when("no segment waits", ({ replicas }) => replicas.every((each) => each.unarchivedSegments === 0));
  const replay = await cluster.attempt("quarantine", "replay", attackId);
  expect(JSON.stringify(replay.value)).toContain('"failed"');
  const metrics = await cluster.metrics();
  expect(metrics).toMatch(/^redoubt_retention_held 1$/m);
  expect(metrics).toMatch(/^redoubt_history_bytes\{server="state-replica-1"\} [1-9]/m);
});

const shown = check("the console shows why history is kept, and changes a limit", [held], async () => {
  await inBrowser(async (page) => {
    await logIn(page, cluster.access);
    await openLive(page, `${cluster.access.url}/storage`);
    await page.getByText("An open incident needs it: Quarantined").waitFor();
    await page.getByRole("table", { name: "Disks" }).getByText("node-1, node-2").waitFor();
    await page.getByRole("button", { name: "Change limits…" }).click();
    const size = page.getByLabel("Size limit per replica");
    await size.fill("1MiB");
    await size.press("Enter");
    await page.getByText("expected at least 16 MiB").waitFor();
    await size.fill("2GiB");
    await size.press("Enter");
    await page.getByText("2.0 GiB per replica").waitFor();
    expect((await show()).policy).toMatchObject({ maxAgeMs: WINDOW_MS, maxBytes: 2 ** 31 });
  });
});

const released = check("the horizon moves on once the incident is resolved", [held, after([shown])], async () => {
  await cluster.redoubt("quarantine", "confirm", attackId, "--reason", "an attack");
  await droppedThrough(Date.now() - WINDOW_MS);
});

const rebuilt = check("a master that lost its data is rebuilt", [dropped, after([released])], () =>
  wipeMaster(cluster),
);

const judged = check("every request was answered and took effect once", [after([rebuilt])], async () => {
  const asked = (await load?.finish()) ?? [];
  assertAnswered(asked);
  expect(await sumOfBalances(caller, 401, 420)).toBe(opening + deposited(asked));
  return `${asked.length} requests`;
});
checkMasters(cluster, "behind a horizon", [after([judged])]);

check("a backup with a horizon is verified and restored, and retention continues", [after([judged])], async () => {
  const file = beside("retention.backup");
  const balances = await sumOfBalances(caller, 401, 420);
  await cluster.redoubt("backup", file);
  await cluster.redoubt("backup", "verify", file);
  const { policy, horizon } = await show();
  closeConnections();
  await cluster.stop();
  await restored.redoubt("restore", file, "--allow-revoked-credentials", "--port-base", String(restored.portBase));
  Object.assign(caller, (await restored.start()).started.client);
  expect(await sumOfBalances(caller, 401, 420)).toBe(balances);
  await until("the horizon moves in the restored cluster", LIMIT_MS, async () => {
    expect((await transfer(100)).status).toBe(200);
    const now: Overview = await restored.api.retention.show.query();
    expect(now).toMatchObject({ policy, hold: null });
    return (now.horizon?.slot ?? 0) > (horizon?.slot ?? 0);
  });
});
