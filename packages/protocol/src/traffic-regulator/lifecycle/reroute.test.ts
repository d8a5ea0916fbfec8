import * as fc from "fast-check";
import { expect, test } from "vitest";
import { application, MEMBERS, PACING_MS, Stage } from "../stage.test-support.ts";

const FAILING = "execution-server-1";
const RUNS = 60;

/** Three parts of the object clusters, one for each execution server. */
const PARTS = [
  { from: 0, to: 340 },
  { from: 341, to: 681 },
  { from: 682, to: 1023 },
];

/** An object of that part, another one each time. */
function objectIn(part: number, number: number): string {
  const { from, to } = PARTS[part] as { from: number; to: number };
  for (let suffix = 0; ; suffix++) {
    const object = `object-${number}-${suffix}`;
    const cluster = application.clusterOf(object);
    if (cluster !== undefined && cluster >= from && cluster <= to) return object;
  }
}

function hold(stage: Stage, part: number, holder: string): void {
  const clusters = [PARTS[part] as { from: number; to: number }];
  const epoch = stage.nextSlot;
  const terms = { members: MEMBERS, faultsTolerated: 1, invalid: [] };
  stage.decide({ kind: "epochOpened", clusters, epoch, holder, ...terms });
  stage.decide({ kind: "settled", clusters, epoch, survivors: [], voided: [] });
}

interface Load {
  /** Earlier successful requests there, which raise the process's concurrency limit. */
  readonly served: number;
  /** Its load as a share of its capacity; above 1 if requests are waiting. */
  readonly share: number;
}

const CAPACITY_FIRST = 16;

function load(stage: Stage, part: number, { served, share }: Load): void {
  let number = 0;
  for (; number < served; number++) stage.answerAll(stage.dispatch("bob", { object: objectIn(part, number) }));
  const capacity = CAPACITY_FIRST + served;
  for (let count = 0; count < Math.round(capacity * share); count++)
    stage.admit(["carol", "dave"][count % 2] as string, { object: objectIn(part, number + count) });
  stage.pass(PACING_MS);
  const here = stage.dispatches.filter(({ server }) => server === `execution-server-${part + 1}`);
  expect(here).toHaveLength(served + Math.min(capacity, Math.round(capacity * share)));
}

/** Whom the domain of a server that fails is given to. */
function rerouted(heavy: Load, light: Load, isLightFirst: boolean, tie: number): "heavy" | "light" | "another" {
  // The fair queue would keep such bursts away from the servers.
  const stage = new Stage({}, { windowScale: 1_024 });
  stage.random = () => tie;
  const [lightPart, heavyPart] = isLightFirst ? [1, 2] : [2, 1];
  for (const part of [0, 1, 2]) hold(stage, part, `execution-server-${part + 1}`);
  load(stage, heavyPart, heavy);
  load(stage, lightPart, light);
  stage.mastersAnswer = false;
  const request = stage.dispatch("alice", { object: objectIn(0, 0) });
  expect(request.server).toBe(FAILING);
  stage.executionFailed(request, "timeout");
  const epochChange = stage.sentOf("requestEpoch").at(-1)?.message;
  const holder = epochChange?.kind === "requestEpoch" ? epochChange.holder : "";
  if (holder === `execution-server-${lightPart + 1}`) return "light";
  return holder === `execution-server-${heavyPart + 1}` ? "heavy" : "another";
}

const served = fc.constantFrom(0, 20, 60, 120);

test("with loads of 0.9 and 0.1, what a failing server held goes to the lightly loaded one in 95 % or more", async () => {
  const chosen: string[] = [];
  const lights = fc.record({ served, share: fc.constant(0.1) });
  const heavies = fc.record({ served, share: fc.constant(0.9) });
  const order = fc.tuple(heavies, lights, fc.boolean(), fc.double({ min: 0, max: 0.999, noNaN: true }));
  for (const [heavy, light, isLightFirst, tie] of await fc.sample(order, { numRuns: RUNS, seed: 34 }))
    chosen.push(rerouted(heavy, light, isLightFirst, tie));
  expect(chosen).toHaveLength(RUNS);
  expect(chosen.filter((each) => each === "light").length / RUNS).toBeGreaterThanOrEqual(0.95);
}, 120_000);

test("requests waiting for a server count towards its load", () => {
  const [waitedFor, proven] = [
    { served: 0, share: 3 },
    { served: 80, share: 0.3 },
  ];
  expect(rerouted(waitedFor, proven, true, 0.5)).toBe("light");
  expect(rerouted(waitedFor, proven, false, 0.5)).toBe("light");
});
