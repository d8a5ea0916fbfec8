import { describe, expect, test } from "vitest";
import { createPaxos } from "./paxos.ts";
import { CALM, PaxosNetwork, seededRandom } from "./paxos-network.test-support.ts";
import type { PaxosRecord } from "./paxos-types.ts";
import { PAXOS_LIMITS } from "./timing.ts";

const ROUGH = { lossRate: 0.15, duplicateRate: 0.1, delayMsMax: 60, syncMsMax: 12 };

/** An isolated leader keeps proposing while the others decide. Its entries must not win later. */
function isolate(network: PaxosNetwork, name: string): void {
  for (const other of network.masters.keys()) {
    network.cut.add(`${name}>${other}`);
    network.cut.add(`${other}>${name}`);
  }
}

/** Faults of all kinds for some seconds with a stream of proposals, then healing; agreement is checked at every decision. */
function runSeed(seed: number): void {
  const random = seededRandom(seed);
  const network = new PaxosNetwork(random() < 0.7 ? 3 : 5, random);
  const names = [...network.masters.keys()];
  const pick = () => names[Math.floor(random() * names.length)] as string;
  network.faults = random() < 0.8 ? ROUGH : CALM;
  const violence = random();
  let number = 0;
  for (let round = 0; round < 200; round++) {
    network.runUntil(network.now + 10 + Math.floor(random() * 20));
    for (const leader of network.leaders()) network.propose(leader, [`c${number++}`, `c${number++}`]);
    if (random() > violence) continue;
    const dice = random();
    if (dice < 0.2) network.crash(pick());
    else if (dice < 0.5) network.startMaster(pick());
    else if (dice < 0.7) isolate(network, pick());
    else if (dice < 0.8) network.cut.add(`${pick()}>${pick()}`);
    else network.cut.clear();
  }
  network.faults = CALM;
  network.cut.clear();
  for (const name of names) network.startMaster(name);
  expect(
    network.runUntilTrue(() => network.leaders().length === 1, 3000),
    `leader after healing, seed ${seed}`,
  ).toBe(true);
  const decidedBefore = network.agreed.size;
  // Retries until decided, as callers do, because a leader about to be replaced may drop a proposal.
  const isEverywhere = () => {
    for (const leader of network.leaders()) network.propose(leader, ["last"]);
    return names.every((name) => network.master(name).decided.some(({ commands }) => commands.includes("last")));
  };
  expect(network.runUntilTrue(isEverywhere, 3000), `decided everywhere after healing, seed ${seed}`).toBe(true);
  expect(network.agreed.size).toBeGreaterThanOrEqual(decidedBefore);
  for (const name of names) {
    expect(network.master(name).decided.map(({ commands, masters }) => JSON.stringify([commands, masters]))).toEqual(
      Array.from(network.agreed.values()).slice(0, network.master(name).decided.length),
    );
  }
}

describe("agreement, durability and liveness under loss, duplication, reordering, crashes and partitions", () => {
  test("250 seeds agree on every slot for ever and decide again once healed", () => {
    for (let seed = 1; seed <= 250; seed++) runSeed(seed);
  }, 120_000);
});

describe("with a reliable network", () => {
  const elect = (count: number): [PaxosNetwork, string] => {
    const network = new PaxosNetwork(count, seededRandom(7));
    expect(network.runUntilTrue(() => network.leaders().length === 1, 2000)).toBe(true);
    return [network, network.leaders()[0] as string];
  };

  test("a single master leads and decides at once", () => {
    const [network, leader] = elect(1);
    network.propose(leader, ["a", "b"]);
    network.propose(leader, ["c"]);
    expect(network.master(leader).decided.map(({ commands }) => commands)).toEqual([["a", "b"], ["c"]]);
  });

  test("the election is one pre-vote round, one prepare round and a heartbeat", () => {
    const [network, leader] = elect(3);
    const self = leader.slice(-1);
    const [first, second] = ["1", "2", "3"].filter((name) => name !== self);
    const sent = network.transcript.filter((line) => !line.includes("accepted"));
    expect(sent.slice(0, 4)).toEqual([
      `${self}>${first} preVote`,
      `${self}>${second} preVote`,
      expect.stringContaining("preVoted"),
      expect.stringContaining("preVoted"),
    ]);
    expect(sent.filter((line) => line.endsWith("prepare"))).toHaveLength(network.masters.size - 1);
    expect(sent.filter((line) => line.endsWith("heartbeat")).length).toBeGreaterThanOrEqual(2);
  });

  test("commands proposed while the window is full share the next slot", () => {
    const [network, leader] = elect(3);
    const count = PAXOS_LIMITS.windowSlots + 500;
    for (let number = 0; number < count; number++) network.propose(leader, [`c${number}`]);
    expect(network.master(leader).paxos.backlog).toBe(count);
    expect(network.runUntilTrue(() => network.master(leader).paxos.backlog === 0, 1000)).toBe(true);
    const slots = network.master(leader).decided.map(({ commands }) => commands);
    expect(slots.flat()).toEqual(Array.from({ length: count }, (_, number) => `c${number}`));
    expect(slots.length).toBeLessThan(PAXOS_LIMITS.windowSlots + 5);
  });

  test("proposals to a follower are dropped", () => {
    const [network, leader] = elect(3);
    const follower = [...network.masters.keys()].find((name) => name !== leader) as string;
    network.propose(follower, ["lost"]);
    network.runUntil(network.now + 500);
    expect(network.agreed.size).toBe(0);
    expect(network.master(follower).paxos.leader).toBe(leader);
  });

  test("a leader without a majority steps down, and another takes over with all decisions", () => {
    const [network, leader] = elect(3);
    network.propose(leader, ["kept"]);
    expect(network.runUntilTrue(() => network.agreed.size === 1, 1000)).toBe(true);
    isolate(network, leader);
    network.propose(leader, ["undecided"]);
    const isReplaced = () => network.leaders().some((name) => name !== leader);
    expect(network.runUntilTrue(isReplaced, 2000)).toBe(true);
    expect(network.runUntilTrue(() => !network.leaders().includes(leader), 2000)).toBe(true);
    network.cut.clear();
    const other = network.leaders()[0] as string;
    network.propose(other, ["next"]);
    expect(network.runUntilTrue(() => network.master(leader).decided.length >= 2, 2000)).toBe(true);
    expect(network.master(leader).decided.flatMap(({ commands }) => commands)).toEqual(["kept", "next"]);
  });

  test("a follower that was cut off does not depose a working leader when it returns", () => {
    const [network, leader] = elect(3);
    const follower = [...network.masters.keys()].find((name) => name !== leader) as string;
    for (const name of network.masters.keys()) network.cut.add(`${name}>${follower}`);
    network.runUntil(network.now + 3000);
    network.cut.clear();
    network.runUntil(network.now + 1000);
    expect(network.leaders()).toEqual([leader]);
    expect(network.master(follower).paxos.leader).toBe(leader);
  });

  const rested = (): [PaxosNetwork, string] => {
    const [network, leader] = elect(3);
    network.runUntil(network.now + PAXOS_LIMITS.restAfterMs + 1_000);
    return [network, leader];
  };

  test("an idle leader sends heartbeats less often and stays leader", () => {
    const [network, leader] = rested();
    network.transcript.length = 0;
    network.runUntil(network.now + 10_000);
    const heartbeats = network.transcript.filter((line) => line.endsWith("heartbeat")).length;
    expect(heartbeats).toBeLessThanOrEqual((2 * 10_000) / PAXOS_LIMITS.restingHeartbeatMs);
    expect(network.transcript.filter((line) => /vote/i.test(line))).toEqual([]);
    network.propose(leader, ["next"]);
    expect(network.runUntilTrue(() => network.agreed.size === 1, 20)).toBe(true);
  });

  test("an idle leader whose process exits is replaced as quickly as a busy one", () => {
    const [network, leader] = rested();
    network.crash(leader);
    for (const { name, isUp, paxos } of network.masters.values())
      if (isUp && name !== leader) paxos.lostContact(leader, { now: network.now, wall: network.now });
    expect(network.runUntilTrue(() => network.leaders().length === 1, 2 * PAXOS_LIMITS.electionTimeoutMs + 50)).toBe(
      true,
    );
  });

  test("an idle leader that goes silent is replaced within two seconds", () => {
    const [network, leader] = rested();
    network.crash(leader);
    expect(network.runUntilTrue(() => network.leaders().length === 1, 2_000)).toBe(true);
  });

  test.each([1, 2, 3])(
    "masters too busy to answer within the election timeout eventually keep their leader (seed %i)",
    (seed) => {
      const network = new PaxosNetwork(3, seededRandom(seed));
      network.faults = { ...CALM, delayMsMax: 500 };
      network.runUntil(15_000);
      network.transcript.length = 0;
      network.runUntil(45_000);
      expect(network.transcript.filter((line) => line.endsWith(" prepare")).length).toBeLessThanOrEqual(4);
      expect(network.leaders()).toHaveLength(1);
    },
  );

  test("a leader that stalls again and again is kept, and its successor knows why it was elected", () => {
    const [network, first] = elect(3);
    const leaders = Array.from({ length: 24 }, () => {
      const [leader = first] = network.leaders();
      network.stall(leader, 500);
      for (let beat = 0; beat < 5; beat++) {
        network.runUntil(network.now + 1_000);
        for (const name of network.leaders()) network.propose(name, [`${network.now}`]);
      }
      return network.leaders()[0] ?? "";
    });
    expect(new Set(leaders.slice(4)).size).toBe(1);
    expect(network.master(leaders.at(-1) ?? "").paxos.leadingBecause).toMatch(/ was silent for \d+ ms$/);
  });

  test("a dropped and restored connection does not end the leader's term", () => {
    const [network, leader] = rested();
    const follower = [...network.masters.keys()].find((name) => name !== leader) as string;
    network.master(follower).paxos.lostContact(leader, { now: network.now, wall: network.now });
    network.runUntil(network.now + 3_000);
    expect(network.leaders()).toEqual([leader]);
  });

  test("a master that was down catches up from its peers, in several messages if necessary", () => {
    const [network, leader] = elect(3);
    const follower = [...network.masters.keys()].find((name) => name !== leader) as string;
    network.crash(follower);
    const large = "x".repeat(PAXOS_LIMITS.batchBytesMax - 10);
    for (let number = 0; number < 12; number++) network.propose(leader, [`${number}${large}`]);
    network.runUntil(network.now + 1000);
    network.startMaster(follower);
    expect(network.runUntilTrue(() => network.master(follower).decided.length === 12, 2000)).toBe(true);
    expect(network.transcript.filter((line) => line.endsWith(" decided")).length).toBeGreaterThan(2);
  });

  test("a candidate collects undecided entries that do not fit one message", () => {
    const [network, leader] = elect(3);
    const others = [...network.masters.keys()].filter((name) => name !== leader);
    // Followers accept, but their answers never arrive: everything stays undecided.
    for (const name of others) network.cut.add(`${name}>${leader}`);
    const large = "x".repeat(PAXOS_LIMITS.batchBytesMax - 10);
    for (let number = 0; number < 12; number++) network.propose(leader, [`${number}${large}`]);
    network.runUntil(network.now + 40);
    network.crash(leader);
    expect(network.runUntilTrue(() => network.leaders().length === 1, 3000)).toBe(true);
    expect(network.agreed.size).toBe(12);
  });

  test("everything decided survives a crash of all masters at once", () => {
    const [network, leader] = elect(3);
    for (let number = 0; number < 50; number++) network.propose(leader, [`c${number}`]);
    expect(network.runUntilTrue(() => network.agreed.size === 50, 1000)).toBe(true);
    for (const name of network.masters.keys()) network.crash(name);
    for (const name of network.masters.keys()) network.startMaster(name);
    expect(network.runUntilTrue(() => network.leaders().length === 1, 3000)).toBe(true);
    expect(network.master(network.leaders()[0] as string).decided.length).toBeGreaterThanOrEqual(50);
  });

  test("entries that every master has durably are freed from memory and still replayed from the journal", () => {
    const [network, leader] = elect(3);
    network.propose(leader, ["old"]);
    network.runUntil(network.now + 3000);
    const follower = [...network.masters.keys()].find((name) => name !== leader) as string;
    network.crash(follower);
    network.startMaster(follower);
    expect(network.master(follower).decided.map(({ commands }) => commands)).toEqual([["old"]]);
  });
});

describe("an acceptor", () => {
  const members = ["state-master-1", "state-master-2", "state-master-3"];
  const create = (durable: readonly PaxosRecord<string>[]) => {
    const paxos = createPaxos<string>({ self: "state-master-1", members, random: () => 0.5, sizeOf: () => 1 });
    paxos.start(durable, { now: 0, wall: 0 });
    return paxos;
  };
  const at = { now: 1, wall: 1 };
  const low = { round: 3, master: 1 };
  const high = { round: 5, master: 2 };

  test("keeps a promise made before a restart", () => {
    const paxos = create([{ kind: "promised", ballot: high }]);
    const entry = { slot: 1, ballot: low, commands: ["late"], at: 0 };
    const effects = paxos.receive(
      "state-master-2",
      { kind: "accept", ballot: low, entries: [entry], decidedThrough: 0 },
      at,
    );
    expect(effects).toEqual([
      {
        kind: "send",
        to: "state-master-2",
        message: { kind: "accepted", ballot: low, granted: false, promised: high, slots: [] },
      },
    ]);
  });

  test("persists its promise and entry before it answers", () => {
    const paxos = create([]);
    const entry = { slot: 1, ballot: low, commands: ["new"], at: 0 };
    const effects = paxos.receive(
      "state-master-2",
      { kind: "accept", ballot: low, entries: [entry], decidedThrough: 0 },
      at,
    );
    expect(
      effects.map((effect) =>
        effect.kind === "append" ? effect.record.kind : effect.kind === "send" ? effect.message.kind : "cut",
      ),
    ).toEqual(["promised", "accepted", "accepted"]);
    expect(effects.every((effect) => effect.kind !== "append" || effect.durability === "synced")).toBe(true);
  });

  test("tells a candidate what it accepted before", () => {
    const entry = { slot: 4, ballot: low, commands: ["kept"], at: 0 };
    const paxos = create([
      { kind: "promised", ballot: low },
      { kind: "accepted", entry },
    ]);
    const effects = paxos.receive("state-master-3", { kind: "prepare", ballot: high, fromSlot: 1 }, at);
    expect(effects.at(-1)).toMatchObject({ message: { kind: "promised", granted: true, accepted: [entry] } });
    expect(effects[0]).toMatchObject({ kind: "append", record: { kind: "promised", ballot: high } });
  });

  test("as a candidate adopts the entry with the highest ballot for each slot", () => {
    const paxos = create([{ kind: "accepted", entry: { slot: 1, ballot: low, commands: ["outdated"], at: 0 } }]);
    const own = { round: 6, master: 0 };
    const votes = { ballot: own, granted: true, promised: low } as const;
    paxos.receive("state-master-2", { kind: "preVote", ballot: high, decidedThrough: 0 }, at);
    paxos.tick({ now: 300, wall: 300 });
    paxos.receive("state-master-2", { kind: "preVoted", ...votes }, at);
    const accepted = [{ slot: 1, ballot: high, commands: ["decided"], at: 0 }];
    const effects = paxos.receive("state-master-2", { kind: "promised", ...votes, accepted, decidedThrough: 0 }, at);
    expect(effects[0]).toMatchObject({ record: { entry: { slot: 1, ballot: own, commands: ["decided"] } } });
  });

  test("ignores servers outside the membership", () => {
    expect(create([]).receive("state-master-9", { kind: "prepare", ballot: high, fromSlot: 1 }, at)).toEqual([]);
  });
});
