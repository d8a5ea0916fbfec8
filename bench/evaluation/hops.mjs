/** The latency breakdown of a single request, from the cluster's own trace (`redoubt request show`). */
import { median } from "../measure.mjs";

/**
 * @typedef {object} Hops milliseconds since the request was let in, medians
 * @property {number} executed the first replica has the change on its disk
 * @property {number} stored so have t+1
 * @property {number} tested t+1 replicas found reply and state right
 * @property {number} answered the reply has left the traffic regulator
 */

/** Events of a story in which a replica says that it has the change. */
const STORED = /^stored/;

/** @param {{ event: string, ms: number, server: string }[]} hops @returns {Hops | undefined} undefined when the story is not whole */
function hopsOf(hops) {
  const firstOf = (/** @type {typeof hops} */ events) => [
    ...new Map([...events].reverse().map((hop) => [hop.server, hop.ms])).values(),
  ];
  const stored = firstOf(hops.filter(({ event }) => STORED.test(event))).sort((left, right) => left - right);
  const tested = hops
    .filter(({ event }) => event.includes("test passed"))
    .map(({ ms }) => ms)
    .sort((left, right) => left - right);
  const answered = hops.find(({ event }) => event === "answered")?.ms;
  const [executed, second] = stored;
  if (executed === undefined || second === undefined || tested[1] === undefined || answered === undefined)
    return undefined;
  return { executed, stored: second, tested: tested[1], answered };
}

/**
 * @param {import("../../e2e/harness/local-cluster.ts").LocalCluster} cluster in the optimized profile
 * @param {import("../workloads.mjs").Workload} workload
 * @param {number} count of requests, one after the other
 * @returns {Promise<Hops>}
 */
export async function measureHops({ caller, api }, workload, count) {
  const ids = [];
  for (let index = 0; index < count; index++) {
    const request = workload.next(0);
    const answer = await fetch(`${caller.url}/v1/operations/${request?.operation}`, {
      method: "POST",
      headers: { authorization: `Bearer ${caller.key}`, "content-type": "application/json" },
      body: JSON.stringify(request?.input),
    });
    await answer.text();
    ids.push(answer.headers.get("redoubt-request-id") ?? "");
  }
  /** @type {Hops[]} */
  const stories = [];
  for (const id of ids) {
    const { hops } = await api.requests.show.query({ requestId: id });
    const found = hopsOf(/** @type {Parameters<typeof hopsOf>[0]} */ (hops));
    if (found) stories.push(found);
  }
  if (stories.length === 0) throw new Error("no request had a complete trace");
  const of = (/** @type {keyof Hops} */ name) => Number(median(stories.map((story) => story[name])).toFixed(3));
  return { executed: of("executed"), stored: of("stored"), tested: of("tested"), answered: of("answered") };
}
