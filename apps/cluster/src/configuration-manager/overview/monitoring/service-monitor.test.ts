import { degreeStatus, type IncidentFact, type ServerComponent } from "@redoubt/protocol";
import { describe, expect, test } from "vitest";
import type { ServerView } from "../../membership/views.ts";
import type { PartOf } from "../../storage/memory-parts.ts";
import { memoryOver } from "../../testing/memory.test-support.ts";
import { ServiceMonitor, type ServiceMonitorParts } from "./service-monitor.ts";

const COUNTS = {
  "state-replica": 3,
  "state-master": 3,
  "execution-server": 3,
  "traffic-regulator": 2,
  "configuration-manager": 2,
} as const;
const names = (component: string, count: number): string[] =>
  Array.from({ length: count }, (_, index) => `${component}-${index + 1}`);

/** What a manager knows of a cluster, second by second, and the incidents that its monitor reports. */
class Cluster {
  readonly log: string[] = [];
  readonly open = new Map<string, IncidentFact>();
  readonly views = new Map<string, ServerView>();
  readonly counters = { released: 0, serverErrors: 0, "responses.serverErrors": 0 };
  readonly memory = {
    ...memoryOver<PartOf<"monitoring">>({}),
    epoch: undefined as number | undefined,
  };
  primary = "traffic-regulator-1";
  toleratedMeanwhile = Number.POSITIVE_INFINITY;
  isPlanned = false;
  hasDatabaseFailedOver = false;
  isShuttingDown = false;
  second = 0;
  monitor!: ServiceMonitor;

  constructor() {
    for (const [component, count] of Object.entries(COUNTS))
      for (const server of names(component, count)) {
        const health = { role: "primary", counters: server === this.primary ? this.counters : {} };
        this.views.set(server, { server, component, node: "node-1", state: "up", health } as ServerView);
      }
  }

  async startManager(self = "configuration-manager-1", clusterStartedAt = 1): Promise<this> {
    const of = (component: string) => [...this.views.values()].filter((view) => view.component === component);
    const primary = () => this.primary;
    this.monitor = new ServiceMonitor({
      self,
      clusterStartedAt,
      memory: this.memory,
      registry: { of, server: (name) => this.views.get(name) },
      membership: { find: (name) => this.views.get(name) } as ServiceMonitorParts["membership"],
      degrees: {
        statusOf: (component: ServerComponent) => ({
          ...degreeStatus(component, of(component).length, 0, { collocated: true }),
          quorum: degreeStatus(component, COUNTS[component as keyof typeof COUNTS], 0, { collocated: true }).quorum,
        }),
        faultsToleratedMeanwhile: () => this.toleratedMeanwhile,
        surge: { has: () => false },
      },
      regulator: {
        get name() {
          return primary();
        },
      },
      incidents: {
        report: async (fact) => {
          if (!this.open.has(fact.key)) this.log.push(`${fact.severity} ${fact.title}`);
          this.open.set(fact.key, fact);
        },
        close: async (key) => void (this.open.delete(key) && this.log.push(`resolved ${key}`)),
        openOfKind: async (kind) => [...this.open.values()].filter((fact) => fact.kind === kind) as never,
      },
      isPlanned: () => this.isPlanned,
      isShuttingDown: () => this.isShuttingDown,
    });
    await this.monitor.open(this.second * 1000, this.hasDatabaseFailedOver);
    return this;
  }

  set(servers: readonly string[], change: object): this {
    for (const name of servers) Object.assign(this.views.get(name) ?? {}, change);
    return this;
  }

  run(seconds: number, eachSecond: (second: number) => void = () => undefined): this {
    for (let count = 0; count < seconds; count++) {
      eachSecond(count);
      this.monitor.sample(++this.second * 1000);
    }
    return this;
  }

  crash(server: string): void {
    this.monitor.failed(server, "exit code 1", this.second * 1000);
  }
}

const healthy = async (): Promise<Cluster> => (await new Cluster().startManager()).run(3);
const TWO_REPLICAS = names("state-replica", 2);
const [DOWN, UP] = [{ state: "down" }, { state: "up" }];
const REPLICA_OUTAGE = "critical Outage: state replicas have lost quorum";

describe("an outage", () => {
  test("is reported by a manager that takes over on a host which was restarted earlier", async () => {
    const cluster = (await healthy()).set(TWO_REPLICAS, DOWN);
    cluster.memory.epoch = 7;
    await cluster.startManager("configuration-manager-2", 2);
    const failover = "warning Failover from configuration-manager-1 to configuration-manager-2";
    expect(cluster.run(16).log).toEqual([failover, REPLICA_OUTAGE]);
  });

  test.each([
    [TWO_REPLICAS, "state replicas have lost quorum"],
    [names("state-master", 2), "state masters have lost quorum"],
    [names("execution-server", 3), "no execution server is available"],
    [names("traffic-regulator", 2), "no traffic regulator accepts requests"],
  ])("is reported once when %s are down, and resolved once", async (servers, title) => {
    const cluster = (await healthy()).set(servers, DOWN);
    expect(cluster.monitor.check()).toMatchObject({ state: "outage", problems: [expect.stringContaining(title)] });
    expect(cluster.run(6).log).toEqual([`critical Outage: ${title}`]);
    expect(cluster.run(300).monitor.isServing).toBe(false);
    expect(cluster.monitor.symptom?.title).toBe(title);
    expect(cluster.set(servers, UP).run(9).monitor.check().state).toBe("outage");
    expect(cluster.monitor.symptom).toBeUndefined();
    expect(cluster.run(1).log.slice(1)).toEqual(["resolved outage"]);
    expect(cluster.monitor.check()).toEqual({ state: "ok", problems: [] });
  });

  test("is one incident while two replicas keep crashing for 130 s", async () => {
    const cluster = await healthy();
    cluster.run(130, (second) => {
      cluster.set(TWO_REPLICAS, second % 4 === 3 ? UP : DOWN);
      if (second % 4 === 0) for (const server of TWO_REPLICAS) cluster.crash(server);
    });
    expect(cluster.set(TWO_REPLICAS, UP).run(300).log).toEqual([REPLICA_OUTAGE, "resolved outage"]);
  });

  test.each([
    ["have a full disk", TWO_REPLICAS, { condition: "disk-full" }, "state replicas have lost quorum"],
    ["are catching up", TWO_REPLICAS, { role: "learner" }, "state replicas have lost quorum"],
    ["are cut off", ["traffic-regulator-1"], { counters: { belowQuorum: 1 } }, "quorum is unavailable"],
    ["verify nothing", ["traffic-regulator-1"], { counters: { stalledMs: 5_000 } }, "no request is being verified"],
  ])("is reported when servers are up but %s", async (_what, servers, health, title) => {
    const cluster = (await healthy()).set(servers, { health: { role: "primary", counters: {}, ...health } });
    expect(cluster.run(6).log).toEqual([`critical Outage: ${title}`]);
  });

  test.each([{ belowQuorum: 1 }, { stalledMs: 5_000 }])(
    "names the replica that is needed, with %j",
    async (counters) => {
      const health = { role: "primary", counters, operations: { neededReplicas: ["state-replica-2"] } };
      const cluster = (await healthy()).set(["traffic-regulator-1"], { health }).run(6);
      expect(cluster.monitor.check().problems).toEqual([expect.stringContaining("without state-replica-2: start or")]);
    },
  );

  test.each([
    [20, ["critical Outage: requests are failing"]],
    [19, []],
  ])("with %i of 100 requests failing: %j", async (failed, expected) => {
    const cluster = await healthy();
    cluster.run(60, () => {
      cluster.counters["responses.serverErrors"] += failed;
      cluster.counters.released += 100 - failed;
    });
    expect(cluster.log).toEqual(expected);
  });

  test("that an earlier manager reported is resolved by the next one", async () => {
    const cluster = (await healthy()).set(TWO_REPLICAS, DOWN).run(6);
    cluster.monitor.close();
    (await cluster.startManager()).run(60).set(TWO_REPLICAS, UP).run(10);
    expect(cluster.log).toEqual([REPLICA_OUTAGE, "resolved outage"]);
  });

  test("is reported soon by a manager that takes over during it, and in the end if a cluster never starts", async () => {
    const cluster = (await healthy()).set(TWO_REPLICAS, DOWN);
    cluster.monitor.close();
    expect((await cluster.startManager()).run(16).log).toEqual([REPLICA_OUTAGE]);
    const fresh = await new Cluster().set(TWO_REPLICAS, DOWN).startManager();
    expect(fresh.run(240).log).toEqual([]);
    expect(fresh.run(6).log).toEqual([REPLICA_OUTAGE]);
  });
});

describe("no incident is raised by", () => {
  test("an idle cluster, late reports, or a quick restart", async () => {
    const cluster = (await healthy()).run(600).set(TWO_REPLICAS, { state: "suspect" }).run(60);
    expect(cluster.set(TWO_REPLICAS, DOWN).run(5).set(TWO_REPLICAS, UP).run(60).log).toEqual([]);
  });

  test("an attacker whose requests get 503 from a full suspect lane", async () => {
    const cluster = await healthy();
    expect(cluster.run(60, () => void cluster.counters.serverErrors++).log).toEqual([]);
  });

  test("a group that grows, which passes the check until it loses a member", async () => {
    const cluster = await healthy();
    for (const server of ["state-replica-4", "state-replica-5"])
      cluster.views.set(server, { server, component: "state-replica", state: "starting" } as ServerView);
    expect(cluster.monitor.check().state).toBe("degraded");
    cluster.toleratedMeanwhile = 1;
    expect(cluster.run(60).log).toEqual([]);
    expect(cluster.monitor.check().state).toBe("ok");
    expect(cluster.set(["state-replica-1"], DOWN).monitor.check().state).toBe("degraded");
  });

  test("a shutdown and a slow start, with states remembered from before", async () => {
    const cluster = await healthy();
    cluster.isShuttingDown = true;
    cluster.set(TWO_REPLICAS, DOWN).run(60);
    cluster.isShuttingDown = false;
    cluster.set(TWO_REPLICAS, { state: "up", health: undefined });
    expect((await cluster.startManager("configuration-manager-2", 2)).run(120).log).toEqual([]);
  });

  test("a planned restart of the regulator, unless it takes too long", async () => {
    const cluster = await healthy();
    cluster.isPlanned = true;
    cluster.set(["traffic-regulator-1"], DOWN).run(15).primary = "traffic-regulator-2";
    expect(cluster.run(60).log).toEqual([]);
    expect(cluster.set(TWO_REPLICAS, DOWN).run(18).log).toEqual([REPLICA_OUTAGE]);
  });

  test("one stopped replica, which only fails the check", async () => {
    const cluster = (await healthy()).set(["state-replica-2"], DOWN).run(600);
    expect(cluster.log).toEqual([]);
    expect(cluster.monitor.check()).toEqual({
      state: "degraded",
      problems: ["2 of 3 state replicas working (not working: state-replica-2): faults tolerated 0, by design 1"],
    });
  });
});

test("a crash loop is critical from the fifth crash, and resolved after a minute without one", async () => {
  const cluster = await healthy();
  const crashEvery = (seconds: number) => (second: number) => {
    if (second % seconds === 0) cluster.crash("state-master-1");
  };
  expect(cluster.run(1_000, crashEvery(100)).run(300).run(40, crashEvery(10)).log).toEqual([]);
  cluster.run(100, crashEvery(10));
  expect(cluster.log).toEqual(["critical state-master-1 is in a crash loop: 5 crashes within 5 minutes"]);
  expect(cluster.run(60).log.slice(1)).toEqual(["resolved crash-loop:state-master-1"]);
});

describe("a failover", () => {
  test.each([false, true])("of a crashed regulator is reported (during planned work: %s)", async (isPlanned) => {
    const cluster = await healthy();
    cluster.isPlanned = isPlanned;
    cluster.crash("traffic-regulator-1");
    cluster.primary = "traffic-regulator-2";
    expect(cluster.run(40).log).toEqual([
      "warning Failover from traffic-regulator-1 to traffic-regulator-2",
      "resolved failover:traffic-regulator-1",
    ]);
  });

  test.each([
    ["configuration-manager-2", "warning Failover from configuration-manager-1 to configuration-manager-2"],
    ["configuration-manager-1", "warning configuration-manager-1 failed and was restarted"],
  ])("of the manager to %s is reported, unless the former one shut down in order", async (next, expected) => {
    const cluster = await (await healthy()).startManager(next);
    expect(cluster.log).toEqual([expected]);
    cluster.run(40).monitor.close();
    expect((await cluster.startManager()).run(40).log.slice(2)).toEqual([]);
  });

  test("of the manager's database is not reported as a failure of the manager", async () => {
    const cluster = Object.assign(await healthy(), { hasDatabaseFailedOver: true });
    expect((await cluster.startManager()).log).toEqual([]);
  });
});

test("servers that are not ready to take over degrade the check, and are no outage", async () => {
  const cluster = (await healthy()).set(names("state-master", 2), { unready: "its database is not open yet" }).run(30);
  const { state, problems } = cluster.monitor.check();
  expect([state, cluster.log]).toEqual(["degraded", []]);
  expect(problems).toEqual([
    expect.stringContaining("faults tolerated 0, by design 1; state-master-1 is not ready to take over: its database"),
  ]);
});
