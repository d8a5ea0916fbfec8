/** Dry runs as a caller inside the regulator orders them. */
import { type DryRunOutcome, ZERO_DIGEST } from "@redoubt/shared";
import { expect, test } from "vitest";
import { digestText } from "../digests.ts";
import { ALL_CLUSTERS } from "../ranges.ts";
import { nodeHasher as hasher } from "../testing/hasher.test-support.ts";
import { advanceDryRuns, cancelDryRuns, DRY_RUNS_MAX, type DryRunOrder, startDryRun } from "./attribution/index.ts";
import { restoreConfiguration } from "./commands.ts";
import { application, configurationOf, MASTERS, MEMBERS } from "./stage-cast.test-support.ts";
import { createRegulatorState } from "./state.ts";

const SERVERS = [1, 2, 3, 4].map((number) => `execution-server-${number}`);
const [HOLDER = "", ...OTHERS] = SERVERS;

function primary() {
  let keys = 0;
  const regulator = createRegulatorState(
    { hasher, random: () => 0.5, verifySignature: () => false, makeKey: () => digestText(hasher, "key", `${keys++}`) },
    { self: "traffic-regulator-1", masters: MASTERS, application },
  );
  const executionServers = SERVERS.map((server) => ({ server, incarnation: "1", publicKey: ZERO_DIGEST }));
  restoreConfiguration(regulator, configurationOf({ executionServers }));
  regulator.epoch = 1;
  const domain = { epoch: 2, holder: HOLDER, members: MEMBERS, faultsTolerated: 1, settled: true };
  regulator.leases.placement.restore([{ ...domain, clusters: ALL_CLUSTERS }], 0);
  const outcomes: DryRunOutcome[] = [];
  return {
    regulator,
    outcomes,
    start(order: Partial<DryRunOrder> = {}): void {
      const request = { operation: "put", inputText: '{"object":"a"}', principal: "alice" };
      startDryRun(regulator, { ...request, ...order }, (outcome) => outcomes.push(outcome));
    },
    /** Returns the servers that have a run now. */
    pass(ms: number): string[] {
      regulator.step.now += ms;
      advanceDryRuns(regulator);
      return [...regulator.attribution.dryRuns.active.values()].map(({ attempt }) => attempt?.server ?? "");
    },
  };
}

test("few runs go at once, each on a server of its own, and a reviewer's replay does not wait for them", () => {
  const { start, pass } = primary();
  for (let count = 0; count < 200; count++) start();
  const servers = pass(0);
  expect([servers.length, new Set(servers).size]).toEqual([DRY_RUNS_MAX, DRY_RUNS_MAX]);
  start({ isUrgent: true });
  expect(pass(0).sort()).toEqual(OTHERS);
});

test.each<[Partial<DryRunOrder>, string[], string[]]>([
  [{ server: HOLDER }, [HOLDER], [HOLDER]],
  [{ avoid: OTHERS.slice(0, 2) }, OTHERS.slice(2), OTHERS.slice(2)],
  [{ avoid: OTHERS }, [], [HOLDER]],
  [{ avoid: SERVERS }, [], []],
])("%j runs on %j at once, and on %j after two seconds", (order, atOnce, later) => {
  const { start, pass } = primary();
  start(order);
  expect([pass(0), pass(2_000)]).toEqual([atOnce, later]);
});

test("a run that finds no server ends at its timeout, and a cancelled one reports nothing", () => {
  const { regulator, start, pass, outcomes } = primary();
  start({ avoid: SERVERS, timeoutMs: 500 });
  start({ group: "attack" });
  start({ group: "attack", operation: "missing" });
  cancelDryRuns(regulator, "attack");
  expect(pass(500)).toEqual([]);
  expect(outcomes).toMatchObject([{ kind: "inconclusive", why: "no-server" }]);
  expect(regulator.attribution.dryRuns.wakeAt).toBe(Number.POSITIVE_INFINITY);
});

test("a deposed regulator ends its runs", () => {
  const { regulator, start, pass, outcomes } = primary();
  start();
  pass(0);
  regulator.demoted = true;
  expect(pass(50)).toEqual([]);
  expect(outcomes).toMatchObject([{ kind: "inconclusive", why: "not-primary" }]);
});
