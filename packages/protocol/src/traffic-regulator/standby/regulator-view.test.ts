import type { RegulatorStatusMessage } from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import { TIMEOUT_MS } from "./failover.ts";
import { LeaseWitness, TAKEOVER_SILENCE_MS } from "./lease-witness.ts";
import { REGULATOR_HEARTBEAT_MS, RegulatorView } from "./regulator-view.ts";

const [FIRST, SECOND, THIRD] = ["r1", "r2", "r3"] as const;
const MASTERS = ["m1", "m2", "m3"];

interface Regulator {
  view: RegulatorView;
  role: RegulatorStatusMessage["role"];
  epoch: number;
  replaces?: number | undefined;
}

/** Three regulators and three masters. A cut link queues its messages and delivers them when it heals, as real links do. */
class Hosts {
  now = 0;
  lease = { server: FIRST as string, epoch: 1 };
  readonly claims: string[] = [];
  readonly regulators = new Map<string, Regulator>();
  readonly witnesses = new Map(MASTERS.map((name) => [name, new LeaseWitness()]));
  isCut: (one: string, other: string) => boolean = () => false;
  #queued: { from: string; to: string; deliver: () => void }[] = [];

  constructor() {
    for (const name of [FIRST, SECOND, THIRD]) this.start(name);
    Object.assign(this.get(FIRST), { role: "primary", epoch: 1 });
    this.run(1_000);
  }

  get(name: string): Regulator {
    return this.regulators.get(name) as Regulator;
  }

  start(name: string): void {
    const view = Object.assign(new RegulatorView(name, this.now), {
      masters: MASTERS,
      regulators: [FIRST, SECOND, THIRD],
    });
    this.regulators.set(name, { view, role: "backup", epoch: 0 });
  }

  isolate(...side: string[]): void {
    this.isCut = (one, other) => side.includes(one) !== side.includes(other);
  }

  run(ms: number): void {
    for (const end = this.now + ms; this.now < end;) {
      this.now += REGULATOR_HEARTBEAT_MS;
      for (const { from, to, deliver } of this.#queued.splice(0)) this.#send(from, to, deliver);
      for (const [name, regulator] of [...this.regulators]) this.#beat(name, regulator);
    }
  }

  #send(from: string, to: string, deliver: () => void): void {
    if (this.isCut(from, to)) this.#queued.push({ from, to, deliver });
    else deliver();
  }

  #beat(name: string, regulator: Regulator): void {
    const { view, role, epoch } = regulator;
    const probe = { kind: "regulatorProbe", askedAt: this.now, epoch: role === "primary" ? epoch : 0 } as const;
    for (const [master, witness] of this.witnesses)
      this.#send(name, master, () => {
        const answer = witness.answer(name, probe, this.now);
        this.#send(master, name, () => this.regulators.get(name)?.view.takeSilence(master, answer, this.now));
      });
    const reachesMasters = view.reachesMasters(this.now);
    const status = { kind: "regulatorStatus", role, epoch, reachesMasters, isReady: true } as const;
    for (const other of this.regulators.keys())
      if (other !== name)
        this.#send(name, other, () => this.regulators.get(other)?.view.takeStatus(name, status, this.now));
    if (MASTERS.filter((master) => !this.isCut(name, master)).length >= 2) this.#askMasters(name, regulator);
    if (role !== "backup") return;
    regulator.epoch = view.primary(this.now)?.epoch ?? epoch;
    const decision = view.decide(regulator.epoch || undefined, this.now);
    if (decision.kind === "wait") return;
    this.claims.push(name);
    Object.assign(regulator, { role: "claiming", epoch: 0, replaces: decision.replaces });
  }

  #askMasters(name: string, regulator: Regulator): void {
    const { server, epoch } = this.lease;
    if (regulator.role === "backup") regulator.view.takeLease(server, epoch, this.now);
    else if (regulator.role === "claiming" && (server === name || regulator.replaces === epoch)) {
      this.lease = { server: name, epoch: epoch + 1 };
      Object.assign(regulator, { role: "primary", epoch: epoch + 1 });
    } else if (server !== name) this.start(name);
  }
}

describe("regulators on different hosts", () => {
  test("the first standby replaces a partitioned primary, which stops serving and stays a standby afterwards", () => {
    const hosts = new Hosts();
    hosts.isolate(FIRST, "m1");
    hosts.run(2_000);
    expect(hosts.claims).toEqual([]);
    expect(hosts.get(FIRST).view.mayServe(1, hosts.now)).toBe(false);
    expect(hosts.get(THIRD).view.primary(hosts.now)).toBeUndefined();
    hosts.run(1_400);
    expect(hosts.get(THIRD).view.primary(hosts.now)?.server).toBe(SECOND);
    hosts.run(30_000);
    hosts.isolate();
    hosts.run(30_000);
    expect(hosts.claims).toEqual([SECOND]);
    expect(hosts.get(FIRST).view.primary(hosts.now)?.server).toBe(SECOND);
  });

  test.each([
    [
      "is partitioned together with a master",
      (one: string, other: string) => [SECOND, "m2"].includes(one) !== [SECOND, "m2"].includes(other),
    ],
    ["reaches the masters but no regulator", (one: string, other: string) => one[0] === "r" && other[0] === "r"],
  ])("a standby that %s deposes nobody, also when the partition heals", (_, isCut) => {
    const hosts = new Hosts();
    hosts.isCut = isCut;
    hosts.run(3 * TIMEOUT_MS);
    expect(hosts.get(SECOND).view.primary(hosts.now)).toBeUndefined();
    expect(hosts.get(FIRST).view.mayServe(1, hosts.now)).toBe(true);
    hosts.isolate();
    hosts.run(TIMEOUT_MS);
    expect(hosts.claims).toEqual([]);
  });

  test("the primary goes on while all masters are unreachable, and keeps its lease when they return", () => {
    const hosts = new Hosts();
    hosts.isolate(...MASTERS);
    hosts.run(TIMEOUT_MS);
    expect(hosts.get(FIRST).view.mayServe(1, hosts.now)).toBe(true);
    hosts.isolate();
    hosts.run(TIMEOUT_MS);
    expect(hosts.claims).toEqual([]);
  });

  test("a standby with a copy of the logs goes before one without, which waits longer", () => {
    const hosts = new Hosts();
    hosts.regulators.delete(FIRST);
    hosts.start(SECOND);
    hosts.run(TAKEOVER_SILENCE_MS + 1_000);
    expect(hosts.claims).toEqual([THIRD]);
    hosts.regulators.delete(THIRD);
    hosts.start(SECOND);
    hosts.run(TIMEOUT_MS - 1_000);
    expect(hosts.claims).toEqual([THIRD]);
    hosts.run(2_000);
    expect(hosts.claims).toEqual([THIRD, SECOND]);
  });

  test("a closed connection shortens the wait, and a primary that reconnects keeps its lease", () => {
    const hosts = new Hosts();
    const close = () => {
      for (const witness of hosts.witnesses.values()) witness.connectionClosed(FIRST);
    };
    close();
    hosts.run(5_000);
    expect(hosts.claims).toEqual([]);
    hosts.regulators.delete(FIRST);
    close();
    hosts.run(1_000);
    expect(hosts.claims).toEqual([SECOND]);
  });

  test("a primary that resigns is replaced at once", () => {
    const hosts = new Hosts();
    hosts.regulators.delete(FIRST);
    for (const witness of hosts.witnesses.values())
      witness.answer(FIRST, { kind: "regulatorProbe", askedAt: 0, epoch: 1, hasResigned: true }, hosts.now);
    hosts.run(2 * REGULATOR_HEARTBEAT_MS);
    expect(hosts.lease.server).toBe(SECOND);
  });

  test("under any lasting set of cut links the lease changes at most once, and after healing all agree on the primary", () => {
    const pairs = [FIRST, SECOND, THIRD].flatMap((one) =>
      [FIRST, SECOND, THIRD, ...MASTERS]
        .filter((other) => other > one || other[0] === "m")
        .map((other) => [one, other].sort().join()),
    );
    for (let seed = 1; seed <= 24; seed++) {
      const bits = Math.imul(seed, 0x9e3779b1) >>> 12;
      const cut = new Set(pairs.filter((_, index) => bits & (1 << index)));
      const hosts = new Hosts();
      hosts.isCut = (one, other) => cut.has([one, other].sort().join());
      hosts.run(14_000);
      expect(hosts.lease.epoch, `seed ${seed}`).toBeLessThanOrEqual(2);
      hosts.isolate();
      hosts.run(2_000);
      const primaries = [...hosts.regulators].map(([name, { role, view }]) =>
        role === "primary" ? name : view.primary(hosts.now)?.server,
      );
      expect(primaries, `seed ${seed}`).toEqual(Array(3).fill(hosts.lease.server));
    }
  });
});
