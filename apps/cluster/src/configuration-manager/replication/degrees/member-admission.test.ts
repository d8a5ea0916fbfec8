import { describe, expect, it } from "vitest";
import type { PlacementAnswer } from "../../links/state-link.ts";
import type { Membership } from "../../membership/membership.ts";
import type { Registry } from "../../membership/registry.ts";
import { MemberAdmission } from "./member-admission.ts";

const namesOf = (component: string, count: number) =>
  Array.from({ length: count }, (_, index) => `${component}-${index + 1}`);

/** The manager's view of a cluster: placed servers, voting masters, and the members of the replicas' epochs. */
class Known {
  readonly sent: unknown[] = [];
  readonly drained = new Set<string>();
  readonly stopped = new Set<string>();
  readonly rebuilding = new Set<string>();
  readonly down = new Set<string>();
  placed = 3;
  voters: string[] = namesOf("state-master", 3);
  seats = 3;
  groups: Partial<PlacementAnswer[number]>[] | undefined = [
    { epoch: 7, settledEpoch: 7, members: namesOf("state-replica", 3) },
  ];

  /** The replication lag in log records, for standbys that have copied the logs. */
  readonly lags = new Map<string, number>();

  readonly regulator = {
    name: "traffic-regulator-1",
    lagOf: (server: string) => this.lags.get(server),
    drain: (servers: readonly string[]) => servers.forEach((server) => void this.drained.add(server)),
    endDrain: (servers: readonly string[]) => servers.forEach((server) => void this.drained.delete(server)),
  };

  readonly admission = new MemberAdmission({
    server: { send: (to, message) => void this.sent.push([to, message]) },
    membership: {
      of: (component) => namesOf(component, this.placed).map((server) => ({ server })) as ReturnType<Membership["of"]>,
      end: (server, how) => (how === undefined ? this.stopped.delete(server) : Boolean(this.stopped.add(server))),
    },
    registry: {
      of: (component) =>
        namesOf(component, this.placed).map((server) => ({
          server,
          state: this.down.has(server) ? "down" : "up",
          report: { state: this.stopped.has(server) ? "stopped" : "running" },
          health: {
            role: server === this.voters[0] || this.down.has(server) ? "primary" : "backup",
            counters: {
              votes: this.voters.includes(server) ? 1 : 0,
              seats: this.down.has(server) ? this.placed : this.seats,
              rebuilding: this.rebuilding.has(server) ? 1 : 0,
            },
          },
        })) as unknown as ReturnType<Registry["of"]>,
    },
    regulator: this.regulator,
    state: { placement: async () => this.groups as PlacementAnswer | undefined },
  });
}

describe("membership of state masters", () => {
  it("is requested until the voters match the target", async () => {
    const known = new Known();
    known.admission.keepMasters();
    expect(known.sent).toEqual([]);
    known.placed = 5;
    known.admission.keepMasters();
    const masters = namesOf("state-master", 5);
    expect(known.sent).toEqual(masters.map((to) => [to, { kind: "changeMasters", masters }]));
    expect(await known.admission.waitsFor("state-master")).toBe(
      "state-master-4, state-master-5 are copying the masters' state",
    );
    known.voters = masters;
    expect(await known.admission.waitsFor("state-master")).toBe("the masters are changing their membership");
    known.seats = 5;
    expect(await known.admission.waitsFor("state-master")).toBeUndefined();
  });

  it("is complete before the new databases are filled", async () => {
    const known = Object.assign(new Known(), { placed: 5, voters: namesOf("state-master", 5), seats: 5 });
    known.rebuilding.add("state-master-4").add("state-master-5");
    expect(await known.admission.waitsFor("state-master")).toBeUndefined();
  });

  it("is withdrawn from leaving masters before they are stopped", async () => {
    const known = new Known();
    Object.assign(known, { placed: 5, voters: namesOf("state-master", 5), seats: 5 });
    known.admission.release(["state-master-4", "state-master-5"]);
    expect(known.sent[0]).toEqual(["state-master-1", { kind: "changeMasters", masters: namesOf("state-master", 3) }]);
    expect(await known.admission.waitsFor("state-master")).toMatch("state-master-4, state-master-5 are still voting");
    Object.assign(known, { voters: namesOf("state-master", 3), seats: 3 });
    expect(await known.admission.waitsFor("state-master")).toBeUndefined();
  });
});

describe("membership of state replicas", () => {
  it("is awaited until it is settled in every group", async () => {
    const known = new Known();
    expect(await known.admission.waitsFor("state-replica")).toBeUndefined();
    known.placed = 5;
    expect(await known.admission.waitsFor("state-replica")).toBe(
      "state-replica-4, state-replica-5 are copying data from the other replicas",
    );
    known.groups = [
      { epoch: 9, settledEpoch: 8, members: namesOf("state-replica", 5) },
      { epoch: 0, settledEpoch: 0, members: [] },
    ];
    expect(await known.admission.waitsFor("state-replica")).toBe("the group is settling changes in flight");
    known.groups = undefined;
    expect(await known.admission.waitsFor("state-replica")).toBe("the masters do not answer");
  });

  it("is given up before a replica is stopped", async () => {
    const known = new Known();
    Object.assign(known, { placed: 5, groups: [{ epoch: 9, settledEpoch: 9, members: namesOf("state-replica", 5) }] });
    known.admission.release(["state-replica-4", "state-replica-5"]);
    expect([...known.drained]).toEqual(["state-replica-4", "state-replica-5"]);
    expect(await known.admission.waitsFor("state-replica")).toBe(
      "state-replica-4, state-replica-5 are still in the group",
    );
    known.admission.endRelease(["state-replica-4", "state-replica-5"]);
    expect(known.drained.size).toBe(0);
  });
});

it("servers without state wait for nothing", async () => {
  expect(await new Known().admission.waitsFor("execution-server")).toBeUndefined();
});

it("a backup of the regulator counts when it has the logs", async () => {
  const known = new Known();
  known.placed = 2;
  expect(await known.admission.waitsFor("traffic-regulator")).toBe(
    "traffic-regulator-2 is copying the logs of traffic-regulator-1",
  );
  known.lags.set("traffic-regulator-2", 0);
  expect(await known.admission.waitsFor("traffic-regulator")).toBeUndefined();
});

it("a primary regulator that is removed stops last, and only once a backup that stays has its logs", async () => {
  const known = new Known();
  const leaving = ["traffic-regulator-2", "traffic-regulator-3"];
  const poll = () => known.admission.waitsFor("traffic-regulator");
  known.regulator.name = "traffic-regulator-2";
  known.admission.release(leaving);
  await poll();
  expect(await poll()).toBe("traffic-regulator-2 hands over to a standby");
  expect([...known.stopped]).toEqual(["traffic-regulator-3"]);
  known.lags.set("traffic-regulator-1", 0);
  await poll();
  expect([...known.stopped]).toEqual(["traffic-regulator-3", "traffic-regulator-2"]);
  known.regulator.name = "traffic-regulator-1";
  expect(await poll()).toBeUndefined();
  known.admission.endRelease(leaving);
  expect(known.stopped.size).toBe(0);
});

it("tells the masters which leaving replicas are down, and no others", () => {
  const known = new Known();
  for (const number of [1, 2]) known.down.add(`state-replica-${number}`);
  known.admission.keepMasters();
  expect(known.sent).toEqual([]);
  known.admission.release(["state-replica-2", "state-replica-3"]);
  const message = { kind: "changeMasters", masters: known.voters, failedReplicas: ["state-replica-2"] };
  expect(known.sent).toEqual(known.voters.map((to) => [to, message]));
});

it("does not take the number of voters from a primary that has died", async () => {
  const known = new Known();
  Object.assign(known, { placed: 5, voters: namesOf("state-master", 5).slice(2) });
  for (const server of namesOf("state-master", 2)) known.down.add(server);
  known.admission.release([...known.down]);
  expect(await known.admission.waitsFor("state-master")).toBeUndefined();
});
