/** In the basic profile, execution servers run all reads, on results that the replicas pin. */
import { expect } from "vitest";
import { check, useCluster } from "../../harness/suite.ts";
import { useArticles } from "./articles.ts";

const cluster = useCluster(
  ["--app", "examples/conduit", "--production", "--profile", "basic", "--setting", "scrubPeriodMs=5000"],
  "basic",
);
const { list, damage, untilRepaired, expectNobodyBlamed } = useArticles(cluster);

check("lists are right beside a wrong page, which the scrub finds", async () => {
  expect(await list()).toContain("dispatched");
  await damage();
  for (let turn = 0; turn < 5; turn++) await list();
  await untilRepaired(0);
  await list();
  await expectNobodyBlamed();
});
