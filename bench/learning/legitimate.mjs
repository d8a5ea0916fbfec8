/** The honest side of the measurement: the warm-up, and the count of false positives. */
import { legitimateRequests } from "../../examples/vulnerable-shop/traffic/legitimate.mjs";

/** @typedef {import("../../examples/vulnerable-shop/traffic/legitimate.mjs").LegitimateRequest} LegitimateRequest */
/** @typedef {import("./cluster.mjs").Answer} Answer */
/** @typedef {import("./cluster.mjs").Client} Client */
/** @typedef {import("./cluster.mjs").ShopCluster} ShopCluster */
/** @typedef {{ cluster: ShopCluster, shoppers: ReadonlyMap<string, Client>, seed: number }} Shop */
/**
 * @typedef {object} Tally of one operation
 * @property {number} requests
 * @property {number} falsePositives an enforced signature matched, or the cluster did not serve the request
 * @property {number} suspectLane a signature of the suspect lane matched
 * @property {number} suspectLaneAsNewCaller one would have matched for a caller without verified requests
 * @property {number} suspectLaneInCluster the cluster did run it in the suspect lane
 * @property {string} [example] the first false positive
 */

export const CALLERS = 16;
const BATCH = 500;

/** @param {Shop} shop @param {LegitimateRequest} request */
export const senderOf = ({ shoppers }, { client }) => /** @type {Client} */ (shoppers.get(client));

/** @param {Iterator<LegitimateRequest, never>} requests @param {number} count */
const take = (requests, count) => Array.from({ length: count }, () => requests.next().value);

/** @param {Shop} shop @param {readonly LegitimateRequest[]} requests @returns {Promise<Answer[]>} in their order */
async function sendAll(shop, requests) {
  /** @type {Answer[]} */
  const answers = [];
  const remaining = requests.entries();
  const call = async () => {
    for (const [index, request] of remaining)
      answers[index] = await shop.cluster.sendUntilAnswered(senderOf(shop, request), request);
  };
  await Promise.all(Array.from({ length: CALLERS }, call));
  return answers;
}

/** Gives the regulator verified traffic. It is independent of the requests that are counted later. @param {Shop} shop @param {number} count */
export async function warmUp(shop, count) {
  const answers = await sendAll(shop, take(legitimateRequests(shop.seed, "warm-up"), count));
  const failed = answers.find(({ isVerified }) => !isVerified);
  if (failed) throw new Error(`a request of the warm-up was answered with ${failed.status}: ${failed.text}`);
}

/**
 * Screens every request in this process, and also sends the first ones to the cluster.
 * @param {Shop} shop
 * @param {import("./signatures.mjs").Screen} screen
 * @param {{ requests: number, throughCluster: number }} counts
 * @returns {Promise<Map<string, Tally>>} by operation
 */
export async function countFalsePositives(shop, screen, counts) {
  const requests = legitimateRequests(shop.seed, "measurement");
  /** @type {Map<string, Tally>} */
  const tallies = new Map();
  for (let done = 0; done < counts.requests; done += BATCH) {
    const batch = take(requests, Math.min(BATCH, counts.requests - done));
    const answers = await sendAll(shop, batch.slice(0, Math.max(0, counts.throughCluster - done)));
    const actions = await shop.cluster.actionsOn(answers);
    for (const [index, request] of batch.entries()) {
      const tally = tallies.get(request.operation) ?? {
        requests: 0,
        falsePositives: 0,
        suspectLane: 0,
        suspectLaneAsNewCaller: 0,
        suspectLaneInCluster: 0,
      };
      tallies.set(request.operation, tally);
      const [action, answer] = [screen(request.client, request), answers[index]];
      tally.requests++;
      if (action === "suspect-lane") tally.suspectLane++;
      if (screen("newcomer", request) === "suspect-lane") tally.suspectLaneAsNewCaller++;
      if (answer && actions.get(answer.requestId) === "suspect-lane") tally.suspectLaneInCluster++;
      if (action !== "rejected" && answer?.isVerified !== false) continue;
      tally.falsePositives++;
      tally.example ??= `${answer?.isVerified === false ? `${answer.status} for ` : ""}${JSON.stringify(request.input)}`;
    }
  }
  return tallies;
}
