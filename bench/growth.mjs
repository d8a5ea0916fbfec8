/**
 * `npm run bench -- --growth --requests 1000000`: measures whether a request costs more after that many requests than
 * in a new cluster. Both clusters run at the same time and are measured alternately, so that other load on the machine
 * affects both.
 */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { mediansOf } from "./session.mjs";
import { startRedoubt } from "./systems.mjs";

const CUSTOMERS = 1_000;
const CALLERS = 100;
/** What the young cluster has answered: enough that its processes run at their full speed. */
const YOUNG_REQUESTS = 10_000;
const IN_TURN = 2_500;
const PRINT_EVERY = 100_000;
const BANK = fileURLToPath(new URL("../examples/bank", import.meta.url));

/**
 * @param {import("./session.mjs").Session} session
 * @param {{ seconds: number, rounds: number, requests: number, profile: string }} options
 */
export async function measureGrowth(session, { seconds, rounds, requests, profile }) {
  const load = { workload: "transfer", options: { customers: CUSTOMERS }, callers: CALLERS };
  const answer = async (/** @type {string} */ name, /** @type {number} */ count) => {
    for (let done = 0; done < count; done += PRINT_EVERY) {
      const next = Math.min(PRINT_EVERY, count - done);
      const { statuses, cpuMicrosecondsPerRequest } = await session.point(name, {
        ...load,
        options: { customers: CUSTOMERS, requests: next },
        seconds: 0,
      });
      session.print(
        `growth: ${name} has answered ${done + next} requests, the last for ${cpuMicrosecondsPerRequest.total?.toFixed(0)} µs each: ${JSON.stringify(statuses)}`,
      );
    }
  };
  const start = (/** @type {string} */ name, /** @type {"portBase" | "peerPortBase"} */ ports) =>
    session.start(
      "growth",
      { folder: BANK, computes: false },
      {
        [name]: (application, place) => {
          const folder = join(place.folder, name);
          mkdirSync(folder);
          return startRedoubt(application, { ...place, folder, portBase: place[ports] }, ["--profile", profile]);
        },
      },
    );
  await start("old", "portBase");
  await answer("old", requests);
  await start("young", "peerPortBase");
  // In turn: a cluster that rests gives its memory back, and its next requests pay for that.
  for (let done = 0; done < YOUNG_REQUESTS; done += IN_TURN)
    for (const name of session.names)
      await session.load(name, { ...load, options: { customers: CUSTOMERS, requests: IN_TURN }, seconds: 0 });
  const runs = await session.measure("growth", { [CALLERS]: { ...load, seconds } }, rounds);
  const { old, young } = mediansOf(runs);
  const costs = [old, young].map((points) => points?.[CALLERS]?.cpuMicrosecondsPerRequest ?? {});
  const [after = {}, before = {}] = costs;
  return {
    profile,
    callers: CALLERS,
    requests,
    youngRequests: YOUNG_REQUESTS,
    cpuMicrosecondsPerRequest: { young: before, old: after },
    growthOfCost: Number(((after.total ?? 0) / (before.total ?? 1)).toFixed(3)),
    growthOfMeanCost: Number((meanCost(runs.old?.[CALLERS]) / meanCost(runs.young?.[CALLERS])).toFixed(3)),
  };
}

/** Over all rounds: a median hides what is done seldom, such as checkpoints. @param {import("./measure.mjs").Point[]} points */
function meanCost(points = []) {
  const cpu = points.reduce((sum, point) => sum + point.requests * (point.cpuMicrosecondsPerRequest.total ?? 0), 0);
  return cpu / points.reduce((sum, { requests }) => sum + requests, 0);
}
