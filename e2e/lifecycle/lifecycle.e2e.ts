/** A payment service on a seeded walk through its life. docs/internals/tests.md describes the variables. */
import { strict as assert } from "node:assert";
import { afterAll, test } from "vitest";
import { seededRandom } from "@redoubt/simulator";
import { countFrom, useStoppedCluster } from "../harness/suite.ts";
import { checkAll } from "./checks.ts";
import { Service } from "./service.ts";
import { begin, STEPS } from "./steps.ts";
import { allPairs, shardOf, shuffled } from "./walk.ts";

const { E2E_SHARD: shard, E2E_STEPS: listed, E2E_CHECKOUT: checkout } = process.env;
const seed = countFrom("E2E_SEED", 1);
const random = seededRandom(seed);
const names = Object.keys(STEPS);
const walk = listed?.split(",") ?? (shard ? shardOf(allPairs(names, random), shard) : shuffled(names, random));

const cluster = useStoppedCluster("cluster").with({ checkout });
const service = new Service(cluster, seededRandom(seed).fork(shard ?? "short"));
afterAll(async () => {
  service.provider.close();
  await cluster.stop();
});

let done = 0;
for (const [index, name] of ["start", ...walk].entries()) {
  const run = index === 0 ? begin : (STEPS[name] ?? assert.fail(`E2E_STEPS: expected ${names.join()}, not ${name}`));
  test(`seed ${seed}, step ${index}: ${name}`, async ({ skip }) => {
    skip(done < index, "an earlier step was not completed");
    const note = await run(service);
    if (typeof note === "string") process.stdout.write(`${name}: ${note}\n`);
    await cluster.ready();
    await checkAll(service);
    await service.trickle();
    if (index === walk.length) await checkAll(service);
    done++;
  });
}
