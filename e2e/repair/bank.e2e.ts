/**
 * Repairs of the bank after an attack on a weak test. REPAIR_TRANSFERS is the number of honest transfers. If E2E_RELEASE names a
 * commit, that release writes the first half of the history (see release.ts).
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect } from "vitest";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { ApplicationFolders, WEAK_BANK } from "../applications/application-folders.ts";
import { callUntilAnswered, closeConnections, type Json } from "../harness/http.ts";
import { isAlive } from "../harness/processes.ts";
import { builtRelease } from "../harness/release.ts";
import { check, countFrom, step, useStoppedCluster } from "../harness/suite.ts";
import { pause, until } from "../harness/wait.ts";
import { balance } from "../load/bank.ts";
import { balancesOf, CUSTOMERS, exploit, inChunks, ROUND, sendRounds } from "./bank-traffic.ts";
import { apply, checkHistory, meanwhile, plan, type Repair, undo } from "./steps.ts";

const ROUNDS = Math.ceil(countFrom("REPAIR_TRANSFERS", 20_000) / ROUND);
const LATER_ROUNDS = 3;
const PAUSE_MS_MAX = 5_000;
const LIMIT_MS = 180_000;

const fresh = useStoppedCluster("fresh");
const cluster = useStoppedCluster("bank");
const folders = new ApplicationFolders();
afterAll(() => folders.remove());

const { caller } = cluster;
const exploits: string[] = [];

const expected = step(async () => {
  const { client } = (await fresh.start()).started;
  await sendRounds(client, 0, ROUNDS + LATER_ROUNDS);
  const balances = await balancesOf(client);
  closeConnections();
  await fresh.stop();
  return balances;
});

const attacked = step([expected], async () => {
  const { E2E_RELEASE: release } = process.env;
  const folder = release ? await builtRelease(release) : projectRoot;
  const first = cluster.with({ checkout: folder });
  await first.start(["--app", folders.make(1, WEAK_BANK)]);
  const attacker = await first.addClient("mallory");
  const half = ROUNDS >> 1;
  await sendRounds(caller, 0, 1);
  exploits.push(await exploit(attacker));
  await sendRounds(caller, 1, half);
  exploits.push(await exploit(attacker));
  if (release) await cluster.start();
  exploits.push(await exploit(attacker));
  await sendRounds(caller, half, ROUNDS);
  await cluster.redoubt("app", "deploy", folders.make(2, []));
});

let repair: Repair;
let recorded: unknown[];

const repaired = check(
  "the repair leaves the balances of a cluster that got only the honest requests",
  [attacked],
  async () => {
    const { id, failed } = await checkHistory(cluster);
    expect(failed.toSorted()).toEqual(exploits.toSorted());
    const startedAt = performance.now();
    const planned = await plan(cluster, "plan", "--check", id);
    const seconds = (performance.now() - startedAt) / 1_000;
    expect(planned.requests.map(({ description }) => description)).toContain("now refused: Insufficient funds");
    await sendRounds(caller, ROUNDS, ROUNDS + LATER_ROUNDS);
    recorded = await balancesOf(caller);
    expect(recorded).not.toEqual(await expected());
    repair = await apply(cluster, planned);
    expect(repair.counts.reexecuted).toBeGreaterThan(planned.counts.reexecuted);
    expect(await balancesOf(caller)).toEqual(await expected());
    expect(JSON.stringify(await cluster.api.audit.list.query({ limit: 20 }))).toContain(
      `Apply repair 1 (the changes that failed check ${id}), which removes 3 requests`,
    );
    return `${JSON.stringify(repair.counts)}; planned in ${seconds.toFixed(1)} s, paused for ${repair.pausedMs} ms`;
  },
);

const undone = check("undoing it restores the earlier balances", [repaired], async () => {
  await undo(cluster, repair);
  expect(await balancesOf(caller)).toEqual(recorded);
});

const deposited = step([undone], async () => {
  const client = await cluster.addClient("eve");
  await inChunks((customer) => callUntilAnswered(client, "deposit", { customer, account: "savings", amount: 1 }));
});

const isRepaired = async (customer: number): Promise<boolean> => (await balance(caller, customer)).savings === 100_000;

const paused = check(
  "a repair of 1 000 objects pauses writes briefly, and no read sees a part of it",
  [deposited],
  async () => {
    const planned = await plan(cluster, "plan", "--client", "eve");
    let longestMs = 0;
    let writes = 0;
    const write = async (): Promise<void> => {
      for (const [from, to] of [
        [500, 501],
        [501, 500],
      ]) {
        const startedAt = performance.now();
        expect((await callUntilAnswered(caller, "transfer", { from, to, amount: 1 })).status).toBe(200);
        longestMs = Math.max(longestMs, performance.now() - startedAt);
        writes++;
      }
      await pause(50);
    };
    // Objects are written in the order of their names.
    const read = async (): Promise<void> =>
      expect([await isRepaired(1), await isRepaired(999)]).not.toEqual([true, false]);
    const large = await meanwhile(write, () => meanwhile(read, () => apply(cluster, planned)));
    expect(large.counts.objects).toBe(CUSTOMERS.length);
    expect(await inChunks(isRepaired)).not.toContain(false);
    expect(Math.max(longestMs, large.pausedMs)).toBeLessThan(PAUSE_MS_MAX);
    await undo(cluster, large);
    return `${large.parts.total} parts, paused for ${large.pausedMs} ms; the slowest of ${writes} writes took ${Math.round(longestMs)} ms`;
  },
);

const resumed = check(
  "kill -9 of everything during an apply ends in the repaired state, which can be undone",
  [paused],
  async () => {
    const before = await balancesOf(caller);
    const { id } = await plan(cluster, "plan", "--client", "eve");
    const pids = cluster.pids();
    await cluster.api.repairs.applyPlan.mutate({ id, reason: "a test" });
    const newest = async (): Promise<Json> => (await cluster.api.repairs.list.query())[0];
    const { parts } = await until(
      "a part is written",
      LIMIT_MS,
      () => newest().then((now) => (now.parts?.written ? now : undefined)),
      1,
    );
    await cluster.cutPower(pids);
    expect(parts.written).toBeLessThan(parts.total - 1);
    closeConnections();
    // The first reply after the start already shows the last part.
    const [isLastRepaired] = await Promise.all([until("a reply", LIMIT_MS, () => isRepaired(999)), cluster.start()]);
    expect([isLastRepaired, ...(await inChunks(isRepaired))]).not.toContain(false);
    expect((await newest()).state).toBe("applied");
    await undo(cluster, { id });
    expect(await balancesOf(caller)).toEqual(before);
    return `killed after ${parts.written} of ${parts.total} parts`;
  },
);

const actsFile = (server: string): string => join(cluster.data, "drills", `${server}.jsonl`);

/** Restarts the cluster with programs of the drills for these servers, and makes them misbehave. */
async function compromise(entries: Readonly<Record<string, string>>): Promise<void> {
  closeConnections();
  await cluster.stop();
  const file = join(cluster.data, "nodes", "node-1", "configuration-manager-1", "memory.json");
  const memory = JSON.parse(readFileSync(file, "utf8"));
  for (const placed of memory.placement)
    if (entries[placed.server])
      Object.assign(placed, { entry: entries[placed.server], incarnation: `${placed.incarnation}0` });
  writeFileSync(file, JSON.stringify(memory));
  await cluster.start();
  const servers = await until("the drills' programs run", LIMIT_MS, async () => {
    const now = await cluster.servers();
    const isReady = ({ name, state, pid }: (typeof now)[number]): boolean =>
      state === "up" && (!entries[name] || (existsSync(actsFile(name)) && isAlive(pid ?? 0)));
    return now.every(isReady) ? now : undefined;
  });
  for (const { name, pid } of servers) if (pid && entries[name]) process.kill(pid, "SIGUSR2");
}

check("a lying replica and compromised execution servers do not change the result", [resumed], async () => {
  // At most one of the two holds the leases, so the other gets re-executions. The replica passes their false results.
  const entries = {
    "execution-server-1": "drills/compromised.js A2",
    "execution-server-2": "drills/compromised.js A2",
    "state-replica-1": "drills/compromised-replica.js B1",
  };
  await compromise(entries);
  const { counts } = await apply(cluster, await plan(cluster, "plan", ...exploits));
  const acts = Object.keys(entries).map((server) => readFileSync(actsFile(server), "utf8").split("\n").length - 1);
  expect(counts).toMatchObject({ objects: repair.counts.objects, conflicts: 0 });
  const withDeposit = (await expected()).map((account) => ({ ...(account as object), savings: 100_001 }));
  expect(await balancesOf(caller)).toEqual(withDeposit);
  const [first = 0, second = 0, ofReplica = 0] = acts;
  expect([first + second, ofReplica]).not.toContain(0);
  return `${first + second} false results, ${ofReplica} lies of the replica`;
});
