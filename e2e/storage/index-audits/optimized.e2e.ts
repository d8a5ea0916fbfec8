/** The indexes that replicas keep themselves: reads that are not derived, and pages that are wrong on one replica. */
import { expect } from "vitest";
import { check, useCluster } from "../../harness/suite.ts";
import { until } from "../../harness/wait.ts";
import { LIMIT_MS, useArticles, VICTIM } from "./articles.ts";

const cluster = useCluster(["--app", "examples/conduit", "--production"], "optimized");
const { author, list, damage, eventsOf, untilRepaired, expectNobodyBlamed } = useArticles(cluster);

const intact = check("data verify has every replica check its pages", async () => {
  expect(await list()).toContain("computed");
  const { indexes } = await cluster.redoubt("data", "verify", "--type", "article");
  const results = indexes.flatMap(({ replicas = [] }) => replicas.map(({ result }) => result));
  expect([results.length % 3, new Set(results)]).toEqual([0, new Set(["intact"])]);
});

const verified = check("data verify finds a wrong page, and the replica builds the index again", [intact], async () => {
  await damage();
  const { code, stdout } = await cluster.command(["data", "verify"]);
  expect([code, stdout]).toEqual([1, expect.stringContaining(`was damaged on ${VICTIM}`)]);
  expect(stdout).not.toMatch(/state-replica-[13]|--rebuild/);
  await untilRepaired(0);
  await cluster.redoubt("data", "verify");
  return stdout;
});

const outvoted = check("a replica with a wrong page is outvoted, and not convicted", [verified], async () => {
  const before = await untilRepaired(0);
  await damage();
  await until("the replica's reply differs", LIMIT_MS, async () => {
    await list();
    return (await eventsOf("server.misbehaved")).length > 0 ? true : undefined;
  });
  await untilRepaired(2 * before - 1);
  await cluster.redoubt("data", "verify");
  await expectNobodyBlamed();
});

check("a read in the suspect lane gets the same rows, also while a replica is down", [outvoted], async () => {
  await author();
  const rule = ["lists", 'operation == "list-articles"', "--action", "suspect"];
  await cluster.redoubt("rule", "add", ...rule, "--mode", "enforce", "--skip-backtest");
  await until("the rule is in force", LIMIT_MS, async () => ((await list()).includes("dispatched") ? true : undefined));
  await cluster.redoubt("server", "stop", VICTIM);
  for (let turn = 0; turn < 3; turn++) expect(await list()).toContain("dispatched");
  const { code, stdout } = await cluster.command(["data", "verify", "--type", "article"]);
  expect([code, stdout]).toEqual([0, expect.stringContaining(`was not checked on ${VICTIM}`)]);
  await expectNobodyBlamed();
});
