import { expect, test } from "vitest";
import { nodeHasher } from "../hasher.test-support.ts";
import { runSeed } from "../scenario.ts";
import { admissions } from "./membership/admissions.ts";
import { held } from "./attacks/held.ts";
import { overtaken } from "./outages/overtaking.ts";
import { pausedTakeovers } from "./outages/pauses.ts";
import { regroupings } from "./membership/regroupings.ts";
import { replacements } from "./membership/replacements.ts";
import { returns } from "./membership/returns.ts";
import { slowHosts } from "./outages/slow-hosts.ts";
import { starved } from "./outages/starved.ts";
import { takeovers } from "./outages/takeovers.ts";
import { wipedMasters } from "./outages/wiped-masters.ts";

const TIMEOUT_MS = 120_000;

test.each([1, 2, 3])(
  "messages that overtake each other convict nobody and lose nothing, seed %i",
  (seed) => {
    const { violations, faults } = runSeed(seed, nodeHasher, { alter: overtaken });
    expect(violations).toEqual([]);
    expect(faults.reordering).toBeGreaterThan(500);
    expect(faults.cutOff).toBeGreaterThan(0);
  },
  TIMEOUT_MS,
);

test(
  "a backup regulator that takes over in the pause of a repair serves nothing until it ends",
  () => {
    const { violations, faults } = runSeed(1, nodeHasher, { alter: pausedTakeovers });
    expect([violations, faults["takeovers:gone"]]).toEqual([[], 1]);
  },
  TIMEOUT_MS,
);

test.each([1, 3, 4])(
  "a replica is wiped as soon as the one before counts again, and nothing is lost, seed %i",
  (seed) => {
    const { violations, faults } = runSeed(seed, nodeHasher, { alter: admissions });
    expect(violations).toEqual([]);
    expect(faults.wipes).toBe(2);
    expect(faults.chosenLosses).toBeGreaterThan(0);
  },
  TIMEOUT_MS,
);

test.each([
  ["members are replaced by others that begin with nothing", replacements, 5],
  ["members leave and come back, and who served meanwhile loses its disk", returns, 1],
  ["masters leave and come back while their leaders die", regroupings, 1],
] as const)(
  "%s, and nothing is lost",
  (_what, alter, seed) => {
    const { violations, faults } = runSeed(seed, nodeHasher, { alter });
    expect(violations).toEqual([]);
    expect(faults.crashes).toBeGreaterThan(0);
  },
  TIMEOUT_MS,
);

test("ten seconds after a busy machine is fast again, one client's many requests are all answered (seed 7)", {
  timeout: TIMEOUT_MS,
}, () => {
  const { violations, faults } = runSeed(7, nodeHasher, { alter: slowHosts });
  expect(violations).toEqual([]);
  expect(faults["fact:serverConvicted"]).toBeGreaterThanOrEqual(3);
});

test.each([1, 2])(
  "where every execution waits for a processor nobody is discarded, rejected or blocked, and it is one finding, seed %i",
  (seed) => {
    const { violations, faults } = runSeed(seed, nodeHasher, { alter: starved });
    expect(violations).toEqual([]);
    for (const fact of ["discardServer", "serverConvicted", "quarantined", "hostBlocked", "signatureLearned"])
      expect(faults[`fact:${fact}`] ?? 0, fact).toBe(0);
    expect(faults["fact:machineSlow"]).toBe(1);
  },
  TIMEOUT_MS,
);

test.each([1, 2, 3, 12])(
  "what is held takes effect once when it is released, else never, through crashes of the regulator, seed %i",
  (seed) => {
    const { violations, faults } = runSeed(seed, nodeHasher, { alter: held });
    expect(violations).toEqual([]);
    expect(faults.toldHeld).toBeGreaterThan(0);
    expect(faults.releasesOrdered).toBeGreaterThan(0);
  },
  TIMEOUT_MS,
);

test.each([1, 2])(
  "another regulator takes over again and again, whether the former one is dead or not, and nobody notices, seed %i",
  (seed) => {
    const { violations, faults } = runSeed(seed, nodeHasher, { alter: takeovers });
    expect(violations).toEqual([]);
    expect(faults["takeovers:killed"]).toBeGreaterThan(0);
    expect(faults["takeovers:unaware"]).toBeGreaterThan(0);
    expect(faults["takeovers:gone"]).toBe(1);
  },
  TIMEOUT_MS,
);

test("a master whose journal was lost votes again before the next one loses its own (seed 7)", {
  timeout: TIMEOUT_MS,
}, () => {
  const { violations, faults } = runSeed(7, nodeHasher, { alter: wipedMasters });
  expect(violations).toEqual([]);
  expect(faults.wipedMasters).toBe(3);
});
