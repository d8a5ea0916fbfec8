import { expect, test } from "vitest";
import { nodeHasher } from "../../hasher.test-support.ts";
import { runSeed } from "../../scenario.ts";
import { POISONING_WORLDS } from "./poisoning.ts";

test.each(Object.entries(POISONING_WORLDS))(
  "in the world %s, a signature is learned that harms no honest client and exempts no attack",
  (_name, alter) => {
    const { violations, faults } = runSeed(1, nodeHasher, { alter });
    expect(violations).toEqual([]);
    expect(faults["fact:signatureChanged"]).toBeGreaterThan(0);
    expect(faults["fact:hostBlocked"]).toBe(1);
  },
  60_000,
);

test("accomplices whose requests are the first examples do not tie the signature to one account", () => {
  const alter = POISONING_WORLDS["poison-by-seeding"];
  expect(runSeed(3, nodeHasher, alter && { alter }).violations).toEqual([]);
}, 60_000);
