/** Conduit's derived reads, which the replicas compute: none is stale under `kill -9`, and one that fails costs nobody anything. */
import { join } from "node:path";
import { expect } from "vitest";
import { READ_DEFECTS, writeConduitWith } from "../../tooling/test/conduit/defects.mjs";
import { registerVisitors, Visitor } from "../../tooling/test/conduit/visitors.mjs";
import type { Server } from "../harness/cluster.ts";
import { check, step, useCluster } from "../harness/suite.ts";
import { pause, until } from "../harness/wait.ts";
import { targets } from "../service/fault-checks.ts";
import { type CounterAccess, wrongReads } from "./stale-reads.ts";

const LIMIT_MS = 90_000;
const WRITES_BETWEEN_KILLS = 30;
const READERS = 4;
const READER_PAUSE_MS = 5;
/** The last reads are looked up, to see where they ran. */
const SAMPLES = 10;

const cluster = useCluster(async () => {
  const folder = join(cluster.data, "application");
  writeConduitWith(folder, [], 1, READ_DEFECTS);
  return ["--app", folder, "--production"];
});
const { caller } = cluster;

const hopsOf = async (requestId: unknown): Promise<string[]> =>
  (await cluster.api.requests.show.query({ requestId: String(requestId) })).hops.map(
    ({ event }: { event: string }) => event,
  );
const titles = async (): Promise<string[]> => (await cluster.incidents()).map(({ title }: { title: string }) => title);
const setBio = (user: Visitor, bio: string) => user.expect(200, "PUT", "/api/user", { user: { bio } });

const users = step(() => registerVisitors(caller.url, "writer", 4, 33));

check("a derived read is computed by replicas and never dispatched, also a login and a refusal", async () => {
  const [user] = (await users()) as [Visitor];
  const answers = [await user.logIn()];
  for (const path of ["/api/articles", "/api/profiles/nobody"]) answers.push(await user.send("GET", path));
  expect(answers.map(({ status }) => status)).toEqual([200, 200, 404]);
  for (const { headers } of answers) {
    const hops = await hopsOf(headers["redoubt-request-id"]);
    expect(hops).toEqual(expect.arrayContaining(["sent to replicas", "computed", "answered"]));
    expect(hops).not.toContain("dispatched");
  }
});

/** A user's bio and the number of its articles count up. The second is read through an index. */
const COUNTERS = {
  bio: {
    write: (user: Visitor, value: number) => setBio(user, String(value)),
    path: ({ name }: Visitor) => `/api/profiles/${name}`,
    valueIn: (body: { profile: { bio: string | null } }) => Number(body.profile.bio ?? 0),
  },
  articles: {
    write: (user: Visitor, value: number) => user.publish(`Article ${value}`, "Counted"),
    path: ({ name }: Visitor) => `/api/articles?author=${name}&limit=2`,
    valueIn: (body: { articlesCount: number }) => body.articlesCount,
  },
};

const KILLED: readonly ((server: Server) => boolean)[] = [
  ({ name }) => name === "state-replica-1",
  ({ component }) => component === "traffic-regulator",
  ...Object.entries(targets).flatMap(([name, isTarget]) => (/leases|Paxos/.test(name) ? [isTarget] : [])),
  ({ name }) => name === "state-replica-2",
];

check("no read is stale while replicas, the regulator, the lease holder and the Paxos leader are killed", async () => {
  const writers = await registerVisitors(caller.url, "counter", 2, 35);
  const readers = await registerVisitors(caller.url, "reader", READERS, 36);
  const counters = Object.entries(COUNTERS).map(([counter, how], at) => ({
    counter,
    how,
    user: writers[at] as Visitor,
  }));
  const history: CounterAccess[] = [];
  const requestIds: unknown[] = [];
  let [writes, isOver] = [0, false];
  const read = async (reader: Visitor, { counter, how, user }: (typeof counters)[number]): Promise<void> => {
    const startedAt = performance.now();
    const { status, json: body, headers } = await reader.settle("GET", how.path(user));
    expect(status, JSON.stringify(body)).toBe(200);
    history.push({ counter, kind: "read", value: how.valueIn(body), startedAt, endedAt: performance.now() });
    requestIds.push(headers["redoubt-request-id"]);
  };
  const writing = counters.map(async (each) => {
    for (let value = 1; !isOver; value++, writes++) {
      const startedAt = performance.now();
      await each.how.write(each.user, value);
      history.push({ counter: each.counter, kind: "write", value, startedAt, endedAt: performance.now() });
      await read(each.user, each);
    }
  });
  const reading = readers.map(async (reader, at) => {
    for (; !isOver; await pause(READER_PAUSE_MS)) await read(reader, counters[at % 2] as (typeof counters)[number]);
  });
  const progress = async (): Promise<void> => {
    const wanted = writes + WRITES_BETWEEN_KILLS;
    await until("further writes", LIMIT_MS, () => writes >= wanted);
  };
  const killing = async (): Promise<void> => {
    for (const isTarget of KILLED) {
      await progress();
      await cluster.killServer(isTarget, LIMIT_MS);
    }
    await progress();
  };
  const end = (): void => {
    isOver = true;
  };
  await Promise.all([...writing, ...reading, killing().finally(end)]).finally(end);
  expect(wrongReads(history)).toEqual([]);
  const hops: string[][] = [];
  for (const requestId of requestIds.slice(-SAMPLES)) hops.push(await hopsOf(requestId));
  expect(hops.filter((events) => !events.includes("dispatched")).length).toBeGreaterThan(SAMPLES / 2);
  return `${requestIds.length} reads and ${writes} writes, ${KILLED.length} kills`;
});

// Last, because a hang puts the operation under guard.
check(
  "a reply function that throws or hangs gives 500 and one incident, and costs no server and no sanction",
  async () => {
    const [, , thrower, hanger] = (await users()) as [Visitor, Visitor, Visitor, Visitor];
    await setBio(thrower, "throw");
    await setBio(hanger, "hang");
    const visitors = Array.from({ length: 8 }, (_, index) => new Visitor(caller.url, "", `127.34.0.${index + 1}`));
    for (const visitor of visitors) {
      expect((await visitor.settle("GET", `/api/profiles/${thrower.name}`)).status).toBe(500);
      await visitor.expect(200, "GET", "/api/profiles/writer-1");
    }
    expect((await thrower.settle("GET", `/api/profiles/${hanger.name}`)).status).toBe(500);
    await setBio(hanger, "");
    await thrower.expect(200, "GET", `/api/profiles/${hanger.name}`);
    const found = await until("the incident", LIMIT_MS, async () => {
      const all = await titles();
      return all.some((title) => title.startsWith("profile fails")) ? all : undefined;
    });
    expect(found.filter((title) => /profile|discarded/.test(title))).toHaveLength(1);
    expect([await cluster.redoubt("block"), await cluster.redoubt("signature")]).toEqual([[], []]);
  },
);
