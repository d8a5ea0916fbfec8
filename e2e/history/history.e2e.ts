/**
 * Searches, checks and follows a history whose first half an earlier release wrote. E2E_TRANSFERS is the size of each half, and
 * E2E_RELEASE_FOLDER names a built checkout of that release.
 */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, expect } from "vitest";
import { redoubtProgram } from "../../tooling/setup/scratch.mjs";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { ApplicationFolders, EXPLOIT_AMOUNT, WEAK_BANK, WITH_UPGRADE } from "../applications/application-folders.ts";
import { type Caller, callUntilAnswered, closeConnections } from "../harness/http.ts";
import { builtRelease } from "../harness/release.ts";
import { check, countFrom, scratch, step, useStoppedCluster } from "../harness/suite.ts";
import { pause, until } from "../harness/wait.ts";
import { balance } from "../load/bank.ts";

const TRANSFERS = countFrom("E2E_TRANSFERS", 10_000);
const CALLERS = 32;
const MEASURED_MS = 4_000;
const WARM_UP_TURNS = 3;
const LIMIT_MS = 180_000;

const run = promisify(execFile);
const cluster = useStoppedCluster("cluster");
const folders = new ApplicationFolders();
afterAll(() => folders.remove());
const command = async (...args: string[]) => (await cluster.attempt(...args)).value;

let sent = 0;
/** Honest transfers from a closed loop of callers. Returns how many were answered per second. */
async function transfers(caller: Caller, goesOn: (count: number) => boolean): Promise<number> {
  const [first, startedAt] = [sent, performance.now()];
  const loop = async (): Promise<void> => {
    while (goesOn(sent - first)) {
      const index = sent++;
      const input = { from: 11 + ((index * 7) % 990), to: 11 + ((index * 7 + 331) % 990), amount: 1 + (index % 50) };
      expect((await callUntilAnswered(caller, "transfer", input)).status).toBe(200);
    }
  };
  await Promise.all(Array.from({ length: CALLERS }, loop));
  return (1_000 * (sent - first)) / (performance.now() - startedAt);
}

async function exploit(caller: Caller, to: number): Promise<string> {
  const { headers } = await callUntilAnswered(caller, "transfer", { from: 1, to, amount: EXPLOIT_AMOUNT });
  return headers["redoubt-request-id"] as string;
}

const written = step(async () => {
  const release = await builtRelease("ff5652bd");
  const old = cluster.with({ checkout: release });
  await old.start(["--app", folders.make(1, WEAK_BANK)]);
  const { caller } = old;
  const beforeAttack = new Date().toISOString();
  const attacks = [await exploit(caller, 2)];
  const oldRate = await transfers(caller, (count) => count < TRANSFERS);
  await old.redoubt("down");
  closeConnections();
  await cluster.start();
  const halfway = new Date().toISOString();
  const rate = 2 / (1 / oldRate + 1 / (await transfers(caller, (count) => count < TRANSFERS)));
  attacks.push(await exploit(caller, 3));
  await until("the last change is verified", LIMIT_MS, async () => {
    const { changes } = await cluster.api.history.search.query({ filter: { requestId: attacks[1], since: halfway } });
    return changes[0];
  });
  return { caller, attacks, rate, beforeAttack, halfway };
});

const idsOf = (changes: readonly { requestId: string }[]): string[] => changes.map(({ requestId }) => requestId);

const checked = step(async () => {
  await written();
  return command("history", "check", "--app", folders.make(2, []));
});

check("the stricter test finds exactly the attacks, of both releases", async () => {
  const [{ attacks, rate }, { counts, failed, durationMs }] = [await written(), await checked()];
  expect(idsOf(failed)).toEqual(attacks);
  expect(counts).toMatchObject({ checked: 2 * TRANSFERS + 2, failed: 2, unjudged: 0 });
  const speed = (1_000 * counts.checked) / durationMs;
  return `served ${rate.toFixed(0)}/s, checked ${speed.toFixed(0)}/s: ${(speed / rate).toFixed(1)} times as fast`;
});

check("the earlier release's own test accepts them, and values of an older schema are upgraded", async () => {
  const { attacks, halfway } = await written();
  expect((await command("history", "check")).counts).toMatchObject({ failed: 0, unjudged: 0 });
  const report = await command("history", "check", "--since", halfway, "--app", folders.make(3, WITH_UPGRADE));
  expect([idsOf(report.failed), report.counts.passed]).toEqual([attacks.slice(1), TRANSFERS]);
});

check("a search finds a change, and shows it and the object before it", async () => {
  const { attacks, beforeAttack, halfway } = await written();
  const { changes } = await command("history", "search", "--object", "account/2", "--operation", "transfer");
  expect(idsOf(changes)).toEqual(attacks.slice(0, 1));
  const { objects } = await command("history", "show", changes[0].position, "--reason", "a test");
  const credited = 100_000 + 1_000 * EXPLOIT_AMOUNT;
  expect(objects).toContainEqual({
    object: "account/2",
    change: "changed",
    fields: [{ field: "/checking", before: "100000", after: String(credited) }],
  });
  const checkingAt = async (at: string) =>
    JSON.parse((await command("history", "object", "account/2", "--at", at, "--reason", "a test")).text).checking;
  expect([await checkingAt(beforeAttack), await checkingAt(halfway)]).toEqual([100_000, credited]);
});

check("checks beside live traffic", async () => {
  const [{ caller, rate: served }, { version }] = [await written(), await checked()];
  const alone = (): Promise<number> => {
    const endsAt = performance.now() + MEASURED_MS;
    return transfers(caller, () => performance.now() < endsAt);
  };
  // The cluster has been idle, and is slow at first.
  for (let turn = 0; turn < WARM_UP_TURNS; turn++) await alone();
  const before = await alone();
  let isChecking = true;
  const beside = transfers(caller, () => isChecking);
  const { id } = await cluster.api.history.check.mutate({ hash: version.hash });
  let report = await cluster.api.history.checkStatus.query({ id });
  for (; report.state === "running"; report = await cluster.api.history.checkStatus.query({ id })) await pause(250);
  isChecking = false;
  const [during, after] = [await beside, await alone()];
  expect(report).toMatchObject({ state: "finished", counts: { failed: 2 } });
  const [rate, speed] = [(before + after) / 2, (1_000 * report.counts.checked) / report.durationMs];
  return `alone ${before.toFixed(0)}/s and ${after.toFixed(0)}/s, beside a check ${during.toFixed(0)}/s (${(during / rate).toFixed(2)}); checked ${speed.toFixed(0)}/s (${(speed / served).toFixed(1)} times as fast as served)`;
});

check("the manual's lines keep a SQL copy, also across a restart of theirs", async () => {
  const { caller } = await written();
  const manual = readFileSync(join(projectRoot, "docs/operate/history.md"), "utf8");
  const [, lines = ""] = /```sh\n(sqlite3 [^`]+)```/.exec(manual) ?? [];
  const script = lines.replace("npx redoubt", `"${process.execPath}" "${redoubtProgram}"`);
  const cwd = scratch.data;
  const query = async (sql: string) =>
    (await run("sqlite3", ["-cmd", ".timeout 5000", "copy.db", sql], { cwd })).stdout.trim();
  for (const customer of [500, 501]) {
    const env = { ...process.env, REDOUBT_DATA: cluster.data };
    const follower = spawn("bash", ["-c", script], {
      cwd,
      env,
      detached: true,
      stdio: ["ignore", "ignore", "inherit"],
    });
    try {
      await callUntilAnswered(caller, "deposit", { customer, account: "savings", amount: 5 });
      const copied = `SELECT value ->> 'savings' FROM objects WHERE type = 'account' AND key = '${customer}'`;
      await until("the deposit in the copy", LIMIT_MS, async () => (await query(copied)) === "100005", 1_000);
    } finally {
      process.kill(-(follower.pid as number), "SIGTERM");
      await once(follower, "exit");
    }
  }
  expect(Number(await query("SELECT value ->> 'checking' FROM objects WHERE key = '77'"))).toBe(
    (await balance(caller, 77)).checking,
  );
  const total = 1_000 * 100_000 + 2 * 999 * EXPLOIT_AMOUNT;
  expect(await query("SELECT count(*), sum(value ->> 'checking') FROM objects")).toBe(`1000|${total}`);
});
