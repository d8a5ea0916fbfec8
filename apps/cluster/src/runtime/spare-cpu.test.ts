import { expect, test } from "vitest";
import { idleShare, SpareCpu } from "./spare-cpu.ts";

const sample = (idle: number, user: number) => [{ times: { idle, user, sys: 0, nice: 0, irq: 0 } }];

/** One core, of which other programs want `others`. Returns the share of a minute for which the work ran. */
function workOnOneCore(isBehind?: () => boolean) {
  const core = { now: 0, idle: 0, others: 0 };
  const spare = new SpareCpu(isBehind, {
    cpus: () => sample(core.idle, core.now - core.idle),
    now: () => core.now,
    pause: async (ms) => {
      core.now += ms;
      core.idle += ms * (1 - core.others);
    },
  });
  return async (others: number): Promise<number> => {
    core.others = others;
    let worked = 0;
    for (const end = core.now + 60_000; core.now < end; worked += 5) {
      core.now += 5;
      await spare.rest();
    }
    return worked / 60_000;
  };
}

test("the idle CPU fraction is measured between two samples", () => {
  expect(idleShare(sample(10, 50), sample(40, 60))).toBe(0.75);
  expect(idleShare(sample(10, 50), sample(10, 50))).toBe(1);
});

test("work gets a quarter of the time on a busy machine, and most of it again afterwards", async () => {
  const shareBeside = workOnOneCore();
  expect(await shareBeside(1)).toBeCloseTo(0.27, 1);
  expect(await shareBeside(0)).toBeGreaterThan(0.75);
});

test("work does not rest while it is behind its schedule", async () => {
  let isBehind = true;
  const shareBeside = workOnOneCore(() => isBehind);
  expect(await shareBeside(1)).toBe(1);
  isBehind = false;
  expect(await shareBeside(1)).toBeLessThan(0.3);
});

test("work does not rest while another core is idle", async () => {
  let now = 0;
  const pauses: number[] = [];
  const spare = new SpareCpu(undefined, {
    cpus: () => sample(now, now),
    now: () => now,
    pause: async (ms) => pauses.push(ms),
  });
  for (; now < 10_000; now += 5) await spare.rest();
  expect(pauses).toEqual([]);
});
