import { isDryRunId, isReadsOnlyRun } from "@redoubt/shared";
import { expect, test } from "vitest";
import { Site } from "../../site.test-support.ts";

/** Three users fail at once. The others' requests come in waves, so the servers are idle now and then. */
function diagnoseBeside(requestsPerWave: number) {
  const site = new Site();
  for (const operation of ["put", "post", "patch"])
    site.send({ as: operation, operation, object: operation, text: "bad" });
  const startedAt: number[] = [];
  for (const end = site.now + 60_000; site.now < end && site.factsOf("quarantined").length < 3;) {
    for (let count = 0; count < requestsPerWave; count++) site.send({ as: { client: "alice" }, operation: "get" });
    site.pass(200);
    site.work(60);
    const runs = site.shadowRuns.filter(({ requestId }) => isDryRunId(requestId) && !isReadsOnlyRun(requestId));
    while (startedAt.length < new Set(runs.map(({ run }) => run)).size) startedAt.push(site.now);
  }
  expect(site.factsOf("quarantined")).toMatchObject(Array(3).fill({ evidence: { diagnosis: { cause: "input" } } }));
  return (Math.max(...startedAt) - Math.min(...startedAt)) / (startedAt.length - 1);
}

test("the dry runs of several diagnoses leave a busy cluster time between them, and still find the cause", () => {
  expect(diagnoseBeside(8)).toBeGreaterThan(600);
  expect(diagnoseBeside(0)).toBeLessThan(300);
});
