import type { PaxosMessage } from "@redoubt/shared";
import { expect, test } from "vitest";
import { nodeHasher } from "../testing/hasher.test-support.ts";
import { MASTER_TIMES } from "./context.ts";
import { createStateMaster } from "./index.ts";
import { MASTERS } from "./master-cluster.test-support.ts";
import type { StateMaster, StateMasterEffect } from "./types.ts";

const [FIRST, SECOND, THIRD] = MASTERS as [string, string, string];
const { applySlots } = MASTER_TIMES;
const LAST = 1_500;
const ballot = { round: 1, master: 0 };
const instant = { now: 1, wall: 1 };

function started(self: string): StateMaster {
  const core = createStateMaster({ hasher: nodeHasher, random: () => 0.5 }, { self, masters: MASTERS });
  core.step({ kind: "start", durable: [], now: 0, wall: 0 });
  return core;
}

const receive = (core: StateMaster, server: string, body: PaxosMessage, now = 1) =>
  core.step({
    kind: "message",
    from: { component: "state-master", server },
    message: { kind: "paxos", body },
    now,
    wall: now,
  });

const sentBy = (effects: StateMasterEffect[]): PaxosMessage[] =>
  effects.flatMap((effect) => (effect.kind === "send" && effect.message.kind === "paxos" ? [effect.message.body] : []));

function decided(from: number, through: number): PaxosMessage {
  const slots = Array.from({ length: through - from + 1 }, (_, index) => from + index);
  return { kind: "decided", entries: slots.map((slot) => ({ slot, ballot, at: 1, commands: [] })) };
}

/** A master that has collected the slots from 11 on, and has just installed a snapshot of the first ten. */
function afterCopy(): StateMaster {
  const [source, core] = [started(FIRST), started(THIRD)];
  receive(source, SECOND, decided(1, 10));
  receive(core, FIRST, decided(11, LAST));
  let messages = sentBy(receive(source, THIRD, { kind: "wantSnapshot", fromSlot: 1 }));
  for (let now = 1; core.decidedThrough === 0 && now < 100; now += 5) {
    const effects = messages.flatMap((body) => receive(core, FIRST, body, now));
    if (core.decidedThrough === 0) effects.push(...core.step({ kind: "tick", now, wall: now }));
    messages = sentBy(effects).flatMap((body) => sentBy(receive(source, THIRD, body, now)));
  }
  expect(core.status().snapshotBytes).toBeGreaterThan(0);
  return core;
}

test("the slots that a master has collected during a copy are applied a few per tick", () => {
  const core = afterCopy();
  const applied = [10, core.decidedThrough];
  while (Number(core.wakeAt) <= 100) {
    core.step({ kind: "tick", now: 100, wall: 100 });
    applied.push(core.decidedThrough);
  }
  expect(core.decidedThrough).toBe(LAST);
  expect(Math.max(...applied.slice(1).map((slot, index) => slot - (applied[index] as number)))).toBe(applySlots);
});

test("meanwhile a message applies only as many slots as it brings, so a queue of them does not apply the backlog", () => {
  const core = afterCopy();
  const before = core.decidedThrough;
  receive(core, FIRST, { kind: "catchUp", fromSlot: LAST + 1 });
  expect(core.decidedThrough).toBe(before);
  receive(core, FIRST, decided(LAST + 1, LAST + 100));
  expect(core.decidedThrough).toBe(before + 100);
});

test("meanwhile it makes no checkpoint or snapshot, whose members would be newer than its state", () => {
  const core = afterCopy();
  const offers = () => sentBy(receive(core, SECOND, { kind: "wantSnapshot", fromSlot: 1 }));
  expect([core.checkpoint(), offers()]).toEqual([undefined, []]);
  for (let ticks = 0; ticks < LAST / applySlots; ticks++) core.step({ kind: "tick", ...instant });
  expect(core.checkpoint()).toBeDefined();
  expect(offers()).toContainEqual(expect.objectContaining({ kind: "snapshotOffer", through: LAST }));
});

test("a master that becomes the primary meanwhile applies everything first", () => {
  const core = afterCopy();
  receive(core, FIRST, { kind: "accept", ballot, entries: [], decidedThrough: LAST });
  receive(core, FIRST, { kind: "takeOver", ballot });
  expect(core.decidedThrough).toBeLessThan(LAST);
  const own = { round: 2, master: 2 };
  const promise = { ballot: own, granted: true, promised: own, accepted: [], decidedThrough: LAST };
  receive(core, SECOND, { kind: "promised", ...promise });
  expect([core.isPrimary, core.decidedThrough]).toEqual([true, LAST]);
});
