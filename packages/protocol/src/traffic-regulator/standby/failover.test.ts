import { describe, expect, test } from "vitest";
import { decideFailover, type FailoverView, TIMEOUT_MS } from "./failover.ts";

const STANDBY: FailoverView = {
  self: "traffic-regulator-2",
  regulators: ["traffic-regulator-1", "traffic-regulator-2"],
  lease: { server: "traffic-regulator-1", epoch: 7 },
  copied: 7,
  isPrimaryHeard: false,
  silentMs: 50,
  hasListener: false,
};
const decide = (changes: Partial<FailoverView>) => decideFailover({ ...STANDBY, ...changes });

describe("a backup", () => {
  test("does nothing while a primary answers, whatever else it knows", () => {
    expect(decide({ isPrimaryHeard: true })).toEqual({ kind: "wait" });
    expect(decide({ isPrimaryHeard: true, lease: { server: STANDBY.self, epoch: 9 } })).toEqual({ kind: "wait" });
  });

  test("takes over only after binding the client address, and names the lease that it replaces", () => {
    expect(decide({})).toEqual({ kind: "takeListener" });
    expect(decide({ hasListener: true })).toEqual({ kind: "lead", logs: "copied", replaces: 7 });
  });

  test("with a copy of older logs waits for the former primary, but not for ever", () => {
    expect(decide({ copied: 6 })).toEqual({ kind: "wait" });
    expect(decide({ copied: undefined, silentMs: TIMEOUT_MS - 1 })).toEqual({ kind: "wait" });
    const late = { copied: undefined, silentMs: TIMEOUT_MS, hasListener: true };
    expect(decide(late)).toEqual({ kind: "lead", logs: "own", replaces: 7 });
  });

  test("decides nothing before the masters have said who holds the lease", () => {
    expect(decide({ lease: undefined, silentMs: TIMEOUT_MS })).toEqual({ kind: "wait" });
  });
});

describe("when the whole cluster starts", () => {
  test("the last lease holder continues with its own logs", () => {
    const lease = { server: STANDBY.self, epoch: 7 };
    expect(decide({ lease, copied: undefined, hasListener: true })).toEqual({
      kind: "lead",
      logs: "own",
      replaces: undefined,
    });
  });

  test("the first regulator of a new cluster leads", () => {
    const fresh = { lease: { server: "", epoch: 0 }, copied: undefined, hasListener: true };
    expect(decide(fresh)).toEqual({ kind: "wait" });
    expect(decide({ ...fresh, self: "traffic-regulator-1" })).toEqual({
      kind: "lead",
      logs: "own",
      replaces: undefined,
    });
  });
});
