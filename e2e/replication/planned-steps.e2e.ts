/**
 * Planned steps under load while a replica or a master is down. Each waits or is refused with its reason, or no request
 * fails. The service also returns when a majority of the replicas does.
 */
import { join } from "node:path";
import { expect } from "vitest";
import { after, check, countFrom, type Need, useCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { useRecordedLoad } from "../load/recorded-load.ts";

const LIMIT_MS = 90_000;
const RECOVERY_MS = 15_000;
const CRASHES = countFrom("E2E_CYCLES", 10);
const ANSWERS = 20;
const REPLICAS = { component: "state-replica", setting: "replicaMemoryMiB" } as const;
const MASTERS = { component: "state-master", setting: "masterMemoryMiB" } as const;
type Group = typeof REPLICAS | typeof MASTERS;

const cluster = useCluster(["--degree", "state-replica=5"]);
const { load, checkHistory } = useRecordedLoad(cluster, { first: 401, last: 420, callers: 4, ratePerSecond: 20 });
const { api } = cluster;
const steps: Need[] = [];

/** Declares the next step, during which no request may fail. */
function planned(name: string, body: () => Promise<unknown>): void {
  const run = async (): Promise<string> => {
    await load.answers(ANSWERS, LIMIT_MS);
    load.startGap();
    load.refusals = [];
    const outcome = await body();
    await load.answers(ANSWERS, LIMIT_MS);
    expect(load.refusals).toEqual([]);
    return `${typeof outcome === "string" ? outcome : "done"}; writes paused for at most ${Math.round(load.longestGapMs)} ms`;
  };
  steps.push(check(name, [after([...steps])], run));
}

const namesOf = async ({ component }: Group) => (await cluster.servers(component)).map(({ name }) => name).sort();
const pidsOf = async ({ component }: Group) => (await cluster.servers(component)).flatMap(({ pid }) => pid ?? []);
const scale = ({ component }: Group, count: number) => ["degree", "apply", component, "--count", String(count)];
const rejuvenate = (server: string) => api.servers.renew.mutate({ servers: [server], standIns: false, reason: "test" });

let mebibytes = 200;
const changeSetting = ({ setting }: Group) => api.config.set.mutate({ values: { [setting]: [String(++mebibytes)] } });

async function stop(server: string): Promise<void> {
  await api.servers.end.mutate({ server, kill: true, reason: "test" });
  const isDown = async () => (await cluster.servers()).some(({ name, state }) => name === server && state === "down");
  await until(`${server} is down`, LIMIT_MS, isDown);
}

/** Resolves when every running server of the group has the new values. */
async function rolledOut({ component }: Group): Promise<void> {
  await until("the rollout", LIMIT_MS, async () => {
    const { pending } = await api.config.show.query();
    expect(pending.filter(({ server, state }) => server.startsWith(component) && state !== "absent")).toEqual([]);
    return true;
  });
}

const rejuvenated = () =>
  until("the rejuvenation", LIMIT_MS, async () => {
    const { state, detail } = (await api.jobs.list.query()).find(({ kind }) => kind === "rejuvenation") ?? {};
    expect(state, detail).toBe("done");
    return true;
  });

/** Resolves with what the status says once the job is blocked by this server. */
const blockedBy = (kind: string, server: string): Promise<string> =>
  until(`the ${kind} waits for ${server}`, LIMIT_MS, async () => {
    const { activity } = (await api.jobs.list.query()).find((job) => job.kind === kind) ?? {};
    const { detail = "" } = (await cluster.status()).actions?.find((action) => action.kind === kind) ?? {};
    expect([activity, detail]).toEqual(["blocked", expect.stringContaining(`${server} was stopped`)]);
    return detail;
  });

/** The group has five servers, and ends with three. */
function withOneDown(group: Group, other: Group, otherCount: number): void {
  const { component } = group;
  const [first, down, up] = [1, 2, 3].map((number) => `${component}-${number}`) as [string, string, string];

  planned(`${first} of five is down: a setting reaches the others`, async () => {
    await stop(first);
    const before = await pidsOf(group);
    await changeSetting(group);
    await rolledOut(group);
    expect((await pidsOf(group)).filter((pid) => before.includes(pid))).toEqual([]);
  });

  planned(`${first} of five is down: the group shrinks`, async () => {
    await cluster.redoubt(...scale(group, 3));
    expect(await namesOf(group)).not.toContain(first);
  });

  planned(`${down} of three is down: no other is stopped or replaced, and the group does not grow`, async () => {
    await stop(down);
    const refusals = [
      await cluster.refusal("server", "stop", up),
      await cluster.refusal("server", "replace", up),
      await cluster.refusal(...scale(group, 5)),
    ];
    const reasons = [down, `${up} is not down`, down];
    expect(refusals).toEqual(reasons.map((reason) => expect.stringContaining(reason)));
    return refusals.join("").trim();
  });

  planned(`${down} of three is down: a backup is taken`, async () => {
    await cluster.redoubt("backup", join(cluster.data, `${component}.backup`));
  });

  planned(`${down} of three is down: a setting and a rejuvenation wait, while the other group is scaled`, async () => {
    const before = await pidsOf(group);
    await changeSetting(group);
    await rejuvenate(up);
    const reasons = [await blockedBy("settings", down), await blockedBy("rejuvenation", down)];
    await cluster.redoubt(...scale(other, otherCount));
    expect(await pidsOf(group)).toEqual(before);
    return reasons.join("\n");
  });

  planned(`${down} is replaced, and the steps that waited go on`, async () => {
    const before = await pidsOf(group);
    await cluster.redoubt("server", "replace", down);
    await rolledOut(group);
    await rejuvenated();
    expect((await pidsOf(group)).filter((pid) => before.includes(pid))).toEqual([]);
  });
}

planned("a setting reaches five replicas", async () => {
  await changeSetting(REPLICAS);
  await rolledOut(REPLICAS);
});
withOneDown(REPLICAS, MASTERS, 5);

const returned = check(
  `with one of three replicas stopped, writes succeed within 15 s of another's restart, ${CRASHES} times in a row`,
  [after([...steps])],
  async () => {
    const [stopped = "", , victim = ""] = await namesOf(REPLICAS);
    await stop(stopped);
    const seconds: string[] = [];
    for (let crash = 0; crash < CRASHES; crash++) {
      await load.answers(2 * ANSWERS, LIMIT_MS);
      const pid = cluster.pidOf(victim);
      process.kill(pid, "SIGKILL");
      await until(`${victim} is started again`, LIMIT_MS, () => cluster.pidOf(victim) !== pid);
      const restartedAt = performance.now();
      // Each caller has one request in flight, so these include new ones.
      await load.answers(ANSWERS / 2, RECOVERY_MS);
      seconds.push(((performance.now() - restartedAt) / 1_000).toFixed(1));
    }
    await api.servers.start.mutate({ server: stopped, reason: "test" });
    await cluster.ready();
    return `seconds after each restart: ${seconds.join(", ")}`;
  },
);
steps.push(returned);

withOneDown(MASTERS, REPLICAS, 5);
checkHistory(steps);
