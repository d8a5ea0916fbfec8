import { expect, test } from "vitest";
import { nodeHasher as hasher } from "../../testing/hasher.test-support.ts";
import { isSameState } from "../checkpoint.ts";
import { createTrafficRegulator } from "../regulator.ts";
import { application, configurationOf, MASTERS, Stage } from "../stage.test-support.ts";
import type { TrafficRegulatorEffect, TrafficRegulatorInput } from "../types.ts";

type Given = TrafficRegulatorInput extends infer Input
  ? Input extends unknown
    ? Omit<Input, "now" | "wall">
    : never
  : never;

const DEPENDENCIES = { hasher, random: () => 0.5, verifySignature: () => true, makeKey: () => "ab".repeat(32) };

class Standby {
  readonly core = createTrafficRegulator(DEPENDENCIES, {
    self: "traffic-regulator-2",
    masters: MASTERS,
    application,
    initial: configurationOf(),
  });
  now = 0;

  step(input: Given): TrafficRegulatorEffect[] {
    this.now += 400;
    return this.core.step({ ...input, now: this.now, wall: this.now } as TrafficRegulatorInput);
  }

  masterSays(server: string, epoch: number): TrafficRegulatorEffect[] {
    const from = { component: "state-master", server: MASTERS[0] as string } as const;
    return this.step({ kind: "message", from, message: { kind: "primaryIs", server, epoch } });
  }
}

const claimsOf = (effects: readonly TrafficRegulatorEffect[]) =>
  effects.flatMap((effect) =>
    effect.kind === "send" && effect.message.kind === "claimPrimary" ? [effect.message] : [],
  );

test("a standby has what the primary knew, on a journal of its own, and claims the lease that it replaces", () => {
  const stage = new Stage();
  stage.dispatch("alice", { object: "a" });
  const copied = stage.checkpoint();
  const standby = new Standby();
  standby.step({ kind: "restore", checkpoint: copied.parts, through: copied.through });
  expect(standby.core.checkpoint()).toBeUndefined();
  standby.step({ kind: "succeed", epoch: 7, records: 0 });
  const kept = standby.core.checkpoint();
  expect(kept?.through).toBe(0);
  const successor = new Standby();
  successor.step({ kind: "succeed", epoch: 7, records: 0 });
  successor.step({ kind: "restore", checkpoint: kept?.parts ?? [], through: 0 });
  expect(successor.core.checkpoint() && kept && isSameState(successor.core.checkpoint() ?? kept, kept)).toBe(true);
  const claims = claimsOf(successor.step({ kind: "start", durable: [] }));
  expect(new Set(claims.map(({ replaces }) => replaces))).toEqual(new Set([7]));
  expect(successor.core.logs.L3).toBe(stage.core.logs.L3);
});

test("a regulator that is refused the lease reports its holder, and so does the former primary", () => {
  const standby = new Standby();
  standby.step({ kind: "succeed", epoch: 7, records: 0 });
  standby.step({ kind: "start", durable: [] });
  expect(standby.masterSays("traffic-regulator-1", 7).map(({ kind }) => kind)).not.toContain("passedOver");
  const passedOver = { kind: "passedOver", server: "traffic-regulator-3", epoch: 9 };
  expect(standby.masterSays("traffic-regulator-3", 9)).toContainEqual(passedOver);
  standby.step({ kind: "succeed", epoch: 9, records: 0 });
  expect(claimsOf(standby.step({ kind: "tick" }))[0]).toMatchObject({ replaces: 9 });
});

test("a successor's event numbers follow all earlier ones, whatever its copy lacks", () => {
  const manager = { component: "configuration-manager", server: "configuration-manager-1" } as const;
  const factNumberOf = (successor: Standby): number => {
    const action = { kind: "block", address: "192.0.2.7", reason: "" } as const;
    const effects = successor.step({
      kind: "message",
      from: manager,
      message: { kind: "quarantineOrder", order: `order ${successor.now}`, action },
    });
    const facts = effects.flatMap((effect) =>
      effect.kind === "append" && effect.record.kind === "fact" ? [effect.record.number] : [],
    );
    return facts[0] ?? Number.NaN;
  };
  const succession = (epoch: number, copied?: readonly Uint8Array[]): Standby => {
    const successor = new Standby();
    successor.step({ kind: "succeed", epoch, records: 0 });
    if (copied) successor.step({ kind: "restore", checkpoint: copied, through: 0 });
    successor.step({ kind: "start", durable: [] });
    return successor;
  };
  const first = succession(7);
  const copied = first.core.checkpoint();
  const last = factNumberOf(first);
  expect(last).toBeGreaterThan(10_000);
  expect(factNumberOf(succession(8, copied?.parts))).toBeGreaterThan(last + 9_000);
});
