import { expect, test } from "vitest";
import { nodeHasher } from "../../hasher.test-support.ts";
import { runSeed } from "../../scenario.ts";
import { BOARD_WORLDS } from "./board-attacks.ts";

test.each(Object.entries(BOARD_WORLDS))("in the world %s the attack takes place and harms nobody", (name, alter) => {
  const { violations, faults } = runSeed(1, nodeHasher, { alter });
  const attack = name === "board-probes" ? "S-probe" : name.replace("board-", "").toUpperCase();
  expect(faults[`byzantine:${attack}`]).toBeGreaterThan(0);
  expect(violations).toEqual([]);
});
