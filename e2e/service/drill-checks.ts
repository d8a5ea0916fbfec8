/** Drills of the running cluster, as the `redoubt` command reports them. */
import { strict as assert } from "node:assert";
import { expect } from "vitest";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { check } from "../harness/suite.ts";

const DRILL_LIMIT_SECONDS = 20;
const FIELDS = [
  ...["drill", "title", "detected", "by", "detectedInMs", "containedInMs"],
  ...["wrongReplyReleased", "bystandersHarmed", "evidence", "requests", "verdict"],
];

export function checkDrills(cluster: LocalCluster, names: string[]) {
  for (const name of names) {
    check(`drill ${name} is contained without a wrong reply or harm to other clients`, async () => {
      const { value, code, seconds } = await cluster.attempt("test", "drill", name);
      const report = JSON.stringify(value);
      expect(Object.keys(value).sort()).toStrictEqual([...FIELDS].sort());
      expect(value.drill).toBe(name);
      expect(value.detected, report).toBe(true);
      expect(value.wrongReplyReleased, report).toBe(0);
      expect(value.bystandersHarmed, report).toBe(0);
      expect(code, report).toBe(0);
      assert.ok(seconds <= DRILL_LIMIT_SECONDS, `${seconds.toFixed(1)} s, at most ${DRILL_LIMIT_SECONDS} expected`);
      return `detected in ${value.detectedInMs} ms by ${value.by}, contained in ${value.containedInMs} ms`;
    });
  }
}
