import { expect } from "vitest";
import { redoubtProgram } from "../../tooling/setup/scratch.mjs";
import { reportOf } from "../harness/program.ts";
import { check, step } from "../harness/suite.ts";

const byzantine = (id: string): string => `byzantine:${id}`;
const FAULTS = [
  ...["crashes", "restarts", "leaderCrashes", "everythingAtOnce", "powerCuts", "freezes", "slowDisks", "clockJumps"],
  ...["partitions", "oneWayPartitions", "linkCuts", "ambushes", "loss", "reordering", "duplication", "cutOff"],
  ...["lostTails", "bitFlips", "wipes", "epochChanges", "leaseMoves", "gapReports"],
  ...["takeovers:killed", "takeovers:unaware", "masterOrders", "checkedBeforeHealing"],
  ...["batches:1", "batches:2-3", "batches:4-7", "batches:8-15", "settlementsWithSurvivors"],
  ...["serverConvicted", "quarantined", "hostBlocked"].map((fact) => `fact:${fact}`),
  ...["A1", "A2", "A3", "A4", "A5", "A6", "A7", "A8", "A9", "A15", "A16", "A17", "A22", "A23"].map(byzantine),
  ...["A24", "A25", "A26", "A27", "A31", "A35", "A37"].map(byzantine),
  ...["A10", "A11", "A14", "A18", "A20", "A21", "A28", "A34", "A38", "B2", "B3", "B5"].map(byzantine),
  ...["B1", "B4", "B6", "B7", "R-silent", "R-lists", "R-trouble"].map(byzantine),
  ...["K-confirm", "K-promise", "K-report", "K-vouch", "several-at-once"].map(byzantine),
];
// The first hundred seeds lack B5.
const { E2E_SEEDS = "100", E2E_FROM = "101" } = process.env;
const simulated = step(() => reportOf(redoubtProgram, "test", "simulate", "--seeds", E2E_SEEDS, "--from", E2E_FROM));

check(`no invariant is violated in ${E2E_SEEDS} seeds`, async () => expect((await simulated()).violations).toEqual([]));

check("every kind of fault has happened", async () => {
  const { faults } = await simulated();
  expect(FAULTS.filter((kind) => !(faults[kind] > 0))).toEqual([]);
});
