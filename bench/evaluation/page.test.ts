import { describe, expect, test } from "vitest";
import { csvOf, pageOf } from "./page.mjs";
import { CALLERS, OBJECTS, settings, WORK_MS } from "./plan.mjs";

const SPEEDS = { basic: 200, optimized: 400, ordered: 900, plain: 4_000, threads: 3_000 };

/** As if each system had answered so many requests a second, whatever it was asked. */
const evaluation = {
  measured: settings().map((setting) => ({
    ...setting,
    runs: 3,
    spread: 0.1,
    point: {
      requests: 100,
      statuses: { 200: 100 },
      loadCpuMicrosecondsPerRequest: 20,
      othersCpuShare: 0,
      requestsPerSecond: SPEEDS[setting.system],
      latencyMs: { p50: 5, p90: 7, p99: 9, max: 12 },
      cpuMicrosecondsPerRequest: { total: 1_000 },
    },
  })),
  hops: [{ requestLength: 100, replyLength: 10_000, hops: { executed: 2, stored: 3, tested: 5, answered: 4.9 } }],
  commit: "0123456789ab",
  machine: { cpu: "A <fast> & small one", cores: 2, node: "v20" },
  seconds: 1,
  rounds: 3,
};

describe("the evaluation", () => {
  test("takes no point twice", () => {
    const points = settings().map((setting) => JSON.stringify(setting));
    expect(new Set(points).size).toBe(points.length);
  });

  test("has a row for every point in the table", () => {
    const [head = "", ...rows] = csvOf(evaluation).trimEnd().split("\n");
    expect(rows).toHaveLength(settings().length);
    expect(new Set(rows.map((row) => row.split(",").length))).toEqual(new Set([head.split(",").length]));
    expect(rows).toContain("work,threads,10,1,10,100,100,3,0.1,3000,5,7,9,12,1000");
  });

  test("draws every line through all its points, and keeps texts texts", () => {
    const page = pageOf(evaluation);
    const dots = (name: string) => page.match(new RegExp(`class="dot ${name}"`, "g"))?.length;
    expect([dots("optimized"), dots("basic"), dots("plain")]).toEqual([
      CALLERS.length * (OBJECTS.length + WORK_MS.length),
      CALLERS.length * OBJECTS.length,
      CALLERS.length * (OBJECTS.length + WORK_MS.length),
    ]);
    expect(page).toContain("A &lt;fast> &amp; small one");
    expect(page).not.toMatch(/NaN|undefined|Infinity/);
  });
});
