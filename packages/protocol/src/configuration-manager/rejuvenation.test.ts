import { describe, expect, it } from "vitest";
import type { ServerComponent } from "./placement.ts";
import { type Leeway, nextRenewal, type RenewableServer } from "./rejuvenation.ts";

const HOUR_MS = 3_600_000;
const WALL = 100 * HOUR_MS;
const of = (component: ServerComponent, number: number, ageHours: number | undefined): RenewableServer => ({
  server: `${component}-${number}`,
  component,
  startedAt: ageHours === undefined ? undefined : WALL - ageHours * HOUR_MS,
});
const servers = [
  of("configuration-manager", 1, 90),
  of("traffic-regulator", 1, 20),
  of("state-replica", 1, 30),
  of("state-replica", 2, 40),
  of("execution-server", 1, 5),
  of("execution-server", 2, undefined),
];
const SINGLE: Leeway = { now: 0, byDesign: 0, standIns: "possible" };
const USUAL: Record<string, Leeway> = {
  "configuration-manager": { ...SINGLE, standIns: { because: "it exists once" } },
  "traffic-regulator": SINGLE,
  "state-replica": { now: 1, byDesign: 1, standIns: "possible" },
  "execution-server": { now: 2, byDesign: 2, standIns: "possible" },
};

interface Options {
  readonly asked?: string[];
  readonly periodHours?: number;
  readonly leeway?: Record<string, Leeway>;
  readonly without?: ServerComponent;
  readonly needed?: ServerComponent;
}

const next = ({ asked = [], periodHours = 24, leeway, without, needed }: Options) =>
  nextRenewal({
    servers: servers.filter(({ component }) => component !== without),
    asked: new Set(asked),
    periodMs: periodHours * HOUR_MS,
    wall: WALL,
    leewayOf: (component) => ({ ...USUAL, ...leeway })[component] as Leeway,
    isSpare: (server) => !server.startsWith(`${needed}`),
  });

describe("the next process to be replaced", () => {
  it("gets a temporary server first if its group would otherwise tolerate no fault", () => {
    expect(next({})).toEqual({ kind: "standIn", component: "state-replica" });
    const there: Leeway = { now: 2, byDesign: 2, standIns: "there" };
    expect(next({ leeway: { "state-replica": there } })).toEqual({ kind: "renew", server: "state-replica-2" });
    const needed = "state-replica";
    expect(next({ leeway: { [needed]: there }, needed })).toMatchObject({ server: "configuration-manager-1" });
  });

  it("gets none while a server of its group is down, because the group would not finish growing", () => {
    const short: Leeway = { now: 1, byDesign: 2, standIns: "possible" };
    expect(next({ leeway: { "state-replica": short } })).toEqual({ kind: "renew", server: "state-replica-2" });
  });

  it("is one that an administrator requested, whatever its age, with the manager last", () => {
    expect(next({ asked: ["execution-server-1"] })).toEqual({ kind: "renew", server: "execution-server-1" });
    const single = { asked: ["configuration-manager-1", "traffic-regulator-1"], periodHours: 0 };
    expect(next(single)).toEqual({ kind: "standIn", component: "traffic-regulator" });
    expect(next({ ...single, asked: ["configuration-manager-1"] })).toEqual({
      kind: "renew",
      server: "configuration-manager-1",
    });
  });

  it("is a backup manager before the active one, which holds the requests", () => {
    const managers = [of("configuration-manager", 1, 50), of("configuration-manager", 2, 40)];
    const asked = new Set(managers.map(({ server }) => server));
    const leewayOf = (): Leeway => ({ now: 1, byDesign: 1, standIns: "possible" });
    const question = { servers: managers, asked, periodMs: 0, wall: WALL, leewayOf, isSpare: () => true };
    expect(nextRenewal({ ...question, self: "configuration-manager-1" })).toMatchObject({
      server: "configuration-manager-2",
    });
    expect(nextRenewal({ ...question, self: "configuration-manager-2" })).toMatchObject({
      server: "configuration-manager-1",
    });
  });

  it("belongs to the component with temporary servers until it is done; then they are removed", () => {
    const leeway: Record<string, Leeway> = { "state-replica": { now: 2, byDesign: 2, standIns: "there" } };
    expect(next({ leeway, asked: ["execution-server-1"] })).toMatchObject({ server: "state-replica-2" });
    expect(next({ leeway, periodHours: 50 })).toEqual({ kind: "standDown", component: "state-replica" });
  });

  it("gets no temporary server if there is no capacity and the group can spare one", () => {
    const standIns = { because: "2 more slots are needed than the nodes have free." };
    const full = { "state-replica": { now: 1, byDesign: 1, standIns } };
    expect(next({ leeway: full })).toEqual({ kind: "renew", server: "state-replica-2" });
    expect(next({ leeway: full, needed: "state-replica", without: "configuration-manager" })).toEqual({
      kind: "postpone",
      server: "state-replica-2",
      because: "its group cannot spare it",
    });
  });

  it("waits for an administrator if it is the only server and no temporary one is possible", () => {
    const leeway = { "traffic-regulator": { ...SINGLE, standIns: { because: "there is no free slot" } } };
    const options = { leeway, periodHours: 10, without: "configuration-manager" } as const;
    const regulator = [of("traffic-regulator", 1, 20)];
    const question = { servers: regulator, periodMs: HOUR_MS, wall: WALL, leewayOf: () => leeway["traffic-regulator"] };
    expect(nextRenewal({ ...question, asked: new Set(), isSpare: () => true })).toEqual({
      kind: "postpone",
      server: "traffic-regulator-1",
      because: "no temporary server can replace it: there is no free slot",
    });
    expect(next({ ...options, asked: ["traffic-regulator-1"] })).toMatchObject({ server: "traffic-regulator-1" });
  });

  it("is none if all are young or replacement by age is off", () => {
    expect(next({ periodHours: 100 })).toEqual({ kind: "nothing" });
    expect(next({ periodHours: 0 })).toEqual({ kind: "nothing" });
  });
});
