/** New replicas start from a snapshot and fetch their history afterwards, under load and through `kill -9`. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { seededRandom } from "@redoubt/simulator";
import { expect } from "vitest";
import { after, check, checkShutdown, countFrom, useCluster } from "../harness/suite.ts";
import { pause, until } from "../harness/wait.ts";
import { useRecordedLoad } from "../load/recorded-load.ts";
import { journalOf, SNAPSHOT_FROM, wipeReplica } from "../storage/wipe-replica.ts";

const KILLS = countFrom("E2E_CYCLES", 10);
const KILLS_PER_JOIN = 5;
const LIMIT_MS = 240_000;
const OBJECT = "account/451";
const REPLICAS = [1, 2, 3, 4, 5].map((number) => `state-replica-${number}`);

const cluster = useCluster();
const random = seededRandom(countFrom("E2E_SEED", 1));
const { load, checkHistory } = useRecordedLoad(cluster, { first: 451, last: 500, callers: 8, ratePerSecond: 60 });

const logOf = (server: string): string => readFileSync(join(cluster.data, "logs", `${server}.log`), "utf8");
const completions = (): number => REPLICAS.map(logOf).join().split("this replica holds all history").length - 1;

const aged = check("the history grows until a replay would be slower than a snapshot", () =>
  until(
    "enough slots are decided",
    2 * LIMIT_MS,
    async () => ((await cluster.api.masters.status.query()).decidedThrough ?? 0) > SNAPSHOT_FROM,
    1_000,
  ),
);

const grown = check("two replicas join from a snapshot, and then replace it with their history", [aged], async () => {
  await cluster.redoubt("degree", "apply", "state-replica", "--count", "5");
  await cluster.holdsHistory(LIMIT_MS);
  expect(completions()).toBe(2);
  for (const server of REPLICAS.slice(3))
    for (const name of ["horizon.json", "history"])
      expect(existsSync(join(await journalOf(cluster, server), name)), `${name} of ${server}`).toBe(false);
});

const switched = check("a replica switches journals while none is spare, and no request fails", [grown], async () => {
  const [joiner = "", ...others] = REPLICAS;
  const stopped = others.slice(0, 2);
  const before = completions();
  await (await wipeReplica(cluster, joiner))(LIMIT_MS);
  for (const server of stopped) await cluster.api.servers.end.mutate({ server, force: true, reason: "test" });
  await until(
    "only a quorum is left",
    LIMIT_MS,
    async () => (await cluster.status()).degrees["state-replica"].live === 3,
  );
  expect(completions(), "the switch is still to come").toBe(before);
  load.refusals = [];
  await until("the switch", LIMIT_MS, () => completions() > before);
  await load.answers(100, LIMIT_MS);
  expect(load.refusals).toEqual([]);
  for (const server of stopped) await cluster.api.servers.start.mutate({ server, reason: "test" });
  await cluster.holdsHistory(LIMIT_MS);
  return `messages were held for ${logOf(joiner).match(/"pausedMs":(\d+)/)?.[1]} ms`;
});

async function killOne(joiner: string): Promise<void> {
  // The moment is meant to be arbitrary.
  await pause(random.below(3_000));
  const victim = random.chance(0.7) ? joiner : random.pick(REPLICAS);
  const pid = await until(`${victim} runs`, LIMIT_MS, () => cluster.pidOf(victim));
  process.kill(pid, "SIGKILL");
  await until(`${victim} is started again`, LIMIT_MS, () => cluster.pidOf(victim) !== pid);
}

const killed = check(
  `replicas lose their disks in turn, and ${KILLS} processes are killed meanwhile`,
  [grown, after([switched])],
  async () => {
    const before = completions();
    for (let round = 0; round * KILLS_PER_JOIN < KILLS; round++) {
      const joiner = REPLICAS[round % REPLICAS.length] as string;
      const admitted = await wipeReplica(cluster, joiner);
      for (let kill = 0; kill < KILLS_PER_JOIN; kill++) await killOne(joiner);
      await admitted(LIMIT_MS);
      // The history grows with every round.
      await cluster.holdsHistory(LIMIT_MS * (1 + round / 4));
    }
    expect(completions()).toBeGreaterThan(before);
    return `${completions() - before} joins from a snapshot`;
  },
);

check("every replica has an object's first version, and nobody was blamed", [killed], async () => {
  let page = await cluster.api.state.show.query({ object: OBJECT, limit: 200 });
  while (page.older !== null)
    page = await cluster.api.state.show.query({ object: OBJECT, limit: 200, before: page.older });
  expect(page.unchecked).toEqual([]);
  expect(page.versions.find(({ number }) => number === 1)?.replicas).toHaveLength(REPLICAS.length);
  const { convictions = [] } = await cluster.api.cluster.status.query();
  expect(convictions).toEqual([]);
});
checkHistory([after([killed])]);
checkShutdown(cluster);
