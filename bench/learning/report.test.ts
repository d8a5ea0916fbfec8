import { expect, test } from "vitest";
import { type Figures, linesOf, targetsOf, type Vulnerability } from "./report.mjs";

const vulnerability: Vulnerability = {
  name: "overflow",
  detected: true,
  variants: 50,
  stopped: 0.7,
  suspectLane: 0.1,
  falsePositives: 0,
  learningMs: 4_000,
  exploited: 0,
  legitimateSuspectLane: 0,
};
const legitimate = {
  requests: 100,
  throughCluster: 10,
  falsePositives: 0,
  suspectLane: 0.029,
  suspectLaneAsNewCaller: 0.1,
  suspectLaneInCluster: 0,
};
const flood = {
  addresses: 100,
  variantsPerSecond: 200,
  outcomes: { rejected: 9 },
  quietPerSecond: 100,
  floodedPerSecond: 70,
  ratio: 0.7,
  honestErrors: 0,
  firstError: undefined,
};
const figures: Figures = { seed: 1, vulnerabilities: [vulnerability], legitimate, flood };
const withVulnerability = (change: Partial<Vulnerability>) => ({ vulnerabilities: [{ ...vulnerability, ...change }] });

test("figures exactly at the targets meet them", () => {
  expect(linesOf(figures).at(-1)).toBe("All targets are met.");
});

test.each<[string, Partial<Figures>]>([
  ["the attack is detected", withVulnerability({ detected: false })],
  ["no variant succeeds", withVulnerability({ exploited: 1 })],
  ["add up to at least 0.8", withVulnerability({ suspectLane: 0.08 })],
  ["0.6 on average", withVulnerability({ stopped: 0.58, suspectLane: 0.42 })],
  ["no false positives", { legitimate: { ...legitimate, falsePositives: 1 } }],
  ["under 3.0 %", { legitimate: { ...legitimate, suspectLane: 0.03 } }],
  ["flood: no variant succeeds", { flood: { ...flood, outcomes: { exploited: 1 } } }],
  ["get no errors", { flood: { ...flood, honestErrors: 1 } }],
  ["0.7 of their throughput", { flood: { ...flood, ratio: 0.699 } }],
])("only the target %j is missed", (target, change) => {
  const missed = targetsOf({ ...figures, ...change }).filter(({ isMet }) => !isMet);
  expect(missed.map((each) => each.target)).toEqual([expect.stringContaining(target)]);
});
