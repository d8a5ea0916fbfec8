/** A master joins while the others go on deciding, and its snapshot takes longer than their kept entries last. */
import type { PaxosEntry, PaxosMessage } from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import { firstMembership, withoutServer } from "./membership.ts";
import { createPaxos } from "./paxos.ts";
import { CALM, PaxosNetwork, seededRandom } from "./paxos-network.test-support.ts";

const WINDOW = { keptSlotsMax: 64, truncateSlots: 16, markRecords: 16 };
const LEARNER = "state-master-4";
const SEEDS = [1, 2, 3];

/** Decides 20 slots a second, so the kept entries last about 3 s. A snapshot takes about 7 s to copy. */
class BusyCluster {
  readonly network: PaxosNetwork;
  electionEveryMs = Number.POSITIVE_INFINITY;
  #commands = 0;
  #electedAt = 0;

  constructor(seed: number) {
    this.network = new PaxosNetwork(3, seededRandom(seed), WINDOW);
    this.runUntil(() => this.network.agreed.size >= 100, 3_000);
    this.network.transcript.length = 0;
  }

  runUntil(isDone: () => boolean, commandBytes = 1): void {
    const { network } = this;
    for (const limit = network.now + 60_000; !isDone(); network.runUntil(network.now + 50)) {
      if (network.now > limit) throw new Error(`not within a minute: ${isDone}`);
      const [leader] = network.leaders();
      if (!leader) continue;
      network.propose(leader, [`c${this.#commands++}`.padEnd(commandBytes)]);
      if (network.now < this.#electedAt + this.electionEveryMs) continue;
      this.#electedAt = network.now;
      network.handOver(leader);
    }
  }

  runFor(ms: number): void {
    const end = this.network.now + ms;
    this.runUntil(() => this.network.now >= end);
  }

  partsCopied(name = LEARNER): number {
    return this.network.master(name).paxos.snapshotProgress?.done ?? 0;
  }

  /** Returns how many snapshots it has installed. */
  catchUp(name = LEARNER): number {
    const master = this.network.master(name);
    this.runUntil(() => master.decided.length + 3 >= this.network.agreed.size);
    return master.snapshotsInstalled;
  }

  get snapshotsWritten(): number {
    return [...this.network.masters.values()].reduce((sum, { snapshotsWritten }) => sum + snapshotsWritten, 0);
  }

  sent(kind: string): number {
    return this.network.transcript.filter((line) => line.endsWith(kind)).length;
  }
}

describe.each(SEEDS)("with seed %i", (seed) => {
  test("a new master copies the state once, although the leader keeps changing", () => {
    const cluster = new BusyCluster(seed);
    cluster.electionEveryMs = 2_000;
    cluster.network.addLearner(LEARNER);
    expect(cluster.catchUp()).toBe(1);
  });

  test("a wiped master does so too, and votes again", () => {
    const cluster = new BusyCluster(seed);
    const { network } = cluster;
    const wiped = [...network.masters.keys()].find((name) => !network.leaders().includes(name)) as string;
    cluster.electionEveryMs = 2_000;
    network.wipe(wiped);
    network.startMaster(wiped);
    expect(cluster.catchUp(wiped)).toBe(1);
    cluster.runUntil(() => network.master(wiped).paxos.isVoter);
  });

  test("entries that are lost on the way during the copy are fetched in time", () => {
    const cluster = new BusyCluster(seed);
    cluster.network.faults = { ...CALM, lossRate: 0.02 };
    cluster.network.addLearner(LEARNER);
    expect(cluster.catchUp()).toBe(1);
  });

  test("a snapshot that takes long to write is used, although its writer no longer leads", () => {
    const cluster = new BusyCluster(seed);
    const { network } = cluster;
    network.snapshotWriteMs = 10_000;
    network.addLearner(LEARNER);
    cluster.runUntil(() => cluster.snapshotsWritten > 0);
    const writtenAt = network.now + network.snapshotWriteMs;
    cluster.electionEveryMs = 4_500;
    cluster.runUntil(() => cluster.partsCopied() > 0);
    expect(network.now).toBeLessThan(writtenAt + 500);
    expect(cluster.catchUp()).toBe(1);
    for (const { snapshotsWritten } of network.masters.values()) expect(snapshotsWritten).toBeLessThanOrEqual(1);
  });

  test("only one master writes out its state for a new one", () => {
    const cluster = new BusyCluster(seed);
    const { network } = cluster;
    network.snapshotWriteMs = 2_000;
    network.handOver(network.leaders()[0] as string);
    cluster.runFor(500);
    for (const name of [LEARNER, "state-master-5"]) network.addLearner(name);
    expect([cluster.catchUp(), cluster.snapshotsWritten]).toEqual([1, 1]);
  });

  test("two new masters copy the state once each", () => {
    const cluster = new BusyCluster(seed);
    cluster.electionEveryMs = 2_000;
    cluster.network.addLearner(LEARNER);
    cluster.network.addLearner("state-master-5");
    expect([cluster.catchUp(), cluster.catchUp("state-master-5")]).toEqual([1, 1]);
  });

  test("no snapshot is written once the copy has begun, or after it", () => {
    const cluster = new BusyCluster(seed);
    cluster.network.addLearner(LEARNER);
    cluster.runUntil(() => cluster.partsCopied() > 200);
    const before = cluster.snapshotsWritten;
    cluster.electionEveryMs = 2_000;
    cluster.catchUp();
    cluster.runFor(1_000);
    expect(cluster.snapshotsWritten).toBe(before);
  });

  test("a master that was cut off for too long gives up its copy at once for a newer one", () => {
    const cluster = new BusyCluster(seed);
    const { network } = cluster;
    network.addLearner(LEARNER);
    cluster.runUntil(() => cluster.partsCopied() > 200);
    for (const name of network.masters.keys()) network.cut.add(`${name}>${LEARNER}`);
    cluster.runFor(5_000);
    network.cut.clear();
    expect(cluster.catchUp()).toBe(1);
  });
});

test("a master that stalls does not take its source for dead", () => {
  const cluster = new BusyCluster(1);
  cluster.network.addLearner(LEARNER);
  cluster.runUntil(() => cluster.partsCopied() > 0);
  const copied = cluster.partsCopied();
  cluster.network.stall(LEARNER, 2_500);
  cluster.runFor(2_500);
  expect(cluster.partsCopied()).toBeGreaterThanOrEqual(copied);
});

test("a source that has died is replaced", () => {
  const cluster = new BusyCluster(1);
  const { network } = cluster;
  network.addLearner(LEARNER);
  cluster.runUntil(() => cluster.partsCopied() > 20);
  const source = network.transcript.findLast((line) => line.endsWith("snapshotPart"))?.[0];
  network.crash(`state-master-${source}`);
  expect(cluster.catchUp()).toBe(1);
});

test("a slow source is not asked for every part twice", () => {
  const cluster = new BusyCluster(1);
  cluster.network.addLearner(LEARNER);
  cluster.runUntil(() => cluster.partsCopied() > 0);
  const [copied, sent] = [cluster.partsCopied(), cluster.sent("snapshotPart")];
  cluster.network.faults = { ...CALM, delayMsMax: 400 };
  cluster.runFor(30_000);
  expect(cluster.sent("snapshotPart") - sent).toBeLessThan(1.2 * (cluster.partsCopied() - copied));
});

describe("one master, message by message", () => {
  const members = ["a", "b", "c", "d", "e"];
  const masters = firstMembership(members);
  const [OLD, NEW] = [
    { round: 1, master: 1 },
    { round: 2, master: 2 },
  ];
  const entry = (slot: number, ballot: typeof OLD, command: string): PaxosEntry<string> => ({
    slot,
    ballot,
    commands: [command],
    at: 0,
  });

  function start() {
    const paxos = createPaxos<string>({ self: "a", members, random: () => 0, sizeOf: () => 1 });
    const instant = { now: 0, wall: 0 };
    paxos.start([], instant);
    const receive = (from: string, message: PaxosMessage) => paxos.receive(from, message, instant);
    const install = (through: number, membership = masters, mastersSlot = 0): void => {
      receive("c", { kind: "snapshotOffer", through, parts: 1, id: 1, masters: membership, mastersSlot });
      receive("c", { kind: "snapshotPart", through, part: 0, id: 1, bytes: new Uint8Array() });
    };
    return { paxos, instant, receive, install };
  }

  test("a deposed leader cannot replace a decided entry beyond a gap", () => {
    const { paxos, receive, install } = start();
    receive("c", { kind: "decided", entries: [entry(3, NEW, "decided")] });
    receive("b", { kind: "accept", ballot: OLD, entries: [entry(3, OLD, "stale")], decidedThrough: 0 });
    install(2);
    expect(paxos.takeDecided()).toEqual([entry(3, NEW, "decided")]);
  });

  test("a snapshot does not make the undecided entries after it count as decided", () => {
    const { paxos, receive, install } = start();
    receive("b", { kind: "accept", ballot: OLD, entries: [entry(3, OLD, "stale")], decidedThrough: 0 });
    receive("c", { kind: "accept", ballot: NEW, entries: [entry(4, NEW, "decided")], decidedThrough: 4 });
    install(2);
    expect(paxos.decidedThrough).toBe(2);
  });

  test("the members are those of the snapshot, not those of an undecided entry that it covers", () => {
    const { paxos, receive, install } = start();
    const proposed = { ...entry(1, OLD, ""), commands: [], masters: withoutServer(masters, "c") };
    receive("b", { kind: "accept", ballot: OLD, entries: [proposed], decidedThrough: 0 });
    install(1);
    expect(paxos.masters).toEqual(masters);
  });

  test("nor is such an entry applied in the replay of a journal that has lost the snapshot's parts", () => {
    const paxos = createPaxos<string>({ self: "a", members, random: () => 0, sizeOf: () => 1 });
    const installed = { kind: "installed", parts: 1, through: 1, masters, mastersSlot: 0 } as const;
    paxos.replay([{ kind: "accepted", entry: entry(1, OLD, "stale") }, installed], 10);
    expect([paxos.takeDecided(), paxos.isVoter]).toEqual([[], false]);
  });

  test("a candidate does not count promises from before a snapshot that changes the members", () => {
    const { paxos, instant, receive, install } = start();
    const ballot = { round: 1, master: 0 };
    const granted = { ballot, granted: true, promised: ballot };
    instant.now = paxos.wakeAt;
    paxos.tick(instant);
    for (const peer of ["b", "c"]) receive(peer, { kind: "preVoted", ...granted });
    const promise: PaxosMessage = { kind: "promised", ...granted, accepted: [], decidedThrough: 0 };
    receive("b", promise);
    install(5, withoutServer(masters, "b"), 5);
    receive("d", promise);
    expect(paxos.isLeader).toBe(false);
  });
});
