import { expect, test } from "vitest";
import type { Accusation, Observation } from "../observation/observation.ts";
import { checkAccusations } from "./accusations.ts";

const accused = (accusation: Partial<Accusation>): Observation =>
  ({
    accusations: [
      {
        server: "execution-server-1",
        component: "execution-server",
        act: "rollback",
        confirmed: true,
        detail: "",
        ...accusation,
      },
    ],
  }) as unknown as Observation;

test("an honest execution server accused by t+1 members is a violation", () => {
  expect(checkAccusations(accused({}))).toMatchObject([{ invariant: "bystander" }]);
});

test("an honest execution server confirmed faulty for a result is a violation", () => {
  expect(checkAccusations(accused({ act: "wrong-result" }))).toMatchObject([{ invariant: "bystander" }]);
});

test("ignores reports from too few members, effects of a lossy network, and reports about replicas", () => {
  for (const harmless of [
    { confirmed: false },
    { act: "partial-multicast" },
    { act: "foreign-lease" },
    { component: "state-replica" },
  ] as const)
    expect(checkAccusations(accused(harmless))).toEqual([]);
});
