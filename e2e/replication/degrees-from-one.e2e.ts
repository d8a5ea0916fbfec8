/** A cluster with one replica and one master grows to three of each under load, and then survives the loss of the first two. */
import { expect } from "vitest";
import { check, useCluster } from "../harness/suite.ts";
import { useRecordedLoad } from "../load/recorded-load.ts";

const LIMIT_MS = 180_000;
const ANSWERS = 20;
const COMPONENTS = ["state-replica", "state-master"];

const cluster = useCluster(COMPONENTS.flatMap((component) => ["--degree", `${component}=1`]));

const { load, checkHistory } = useRecordedLoad(cluster, { first: 401, last: 420, callers: 4, ratePerSecond: 20 });

const grown = COMPONENTS.map((component) =>
  check(`a single ${component} grows to three`, async () => {
    await load.answers(ANSWERS, LIMIT_MS);
    load.startGap();
    expect(await cluster.redoubt("degree", "apply", component, "--count", "3")).toEqual({
      component,
      wanted: 3,
      live: 3,
    });
    await load.answers(ANSWERS, LIMIT_MS);
    return `writes paused for at most ${Math.round(load.longestGapMs)} ms`;
  }),
);

const killed = check("the new servers continue without the original replica and master", grown, async () => {
  for (const component of COMPONENTS) await cluster.redoubt("server", "stop", `${component}-1`, "--kill");
  await load.answers(ANSWERS, LIMIT_MS);
  for (const component of COMPONENTS) await cluster.redoubt("server", "start", `${component}-1`);
});

checkHistory([killed]);
