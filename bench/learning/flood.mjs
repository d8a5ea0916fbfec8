/**
 * Measures honest throughput with and without a flood of variants, in alternating order, so that other load on the
 * machine affects both. Honest callers never retry: every answer that is not the application's counts as an error.
 */
import { driveLoad } from "@redoubt/client";
import { setTimeout as pause } from "node:timers/promises";
import { legitimateRequests } from "../../examples/vulnerable-shop/traffic/legitimate.mjs";
import { attacksOn } from "../../examples/vulnerable-shop/traffic/variants.mjs";
import { poll } from "./cluster.mjs";
import { CALLERS, senderOf } from "./legitimate.mjs";

/** @typedef {import("./cluster.mjs").Answer} Answer */
/** @typedef {import("./cluster.mjs").Client} Client */
/** @typedef {import("./cluster.mjs").ShopRequest} ShopRequest */
/** @typedef {import("./legitimate.mjs").Shop} Shop */
/** @typedef {{ names: readonly string[], rate: number, rounds: number, seconds: number }} FloodOptions */
/** @typedef {Awaited<ReturnType<typeof measureFlood>>} FloodReport */

const ADDRESSES = 100;
const WARM_UP_SECONDS = 5;
/** The regulator reports the size of its logs once a second. */
const REPORT_DELAY_MS = 1_200;
const DRAIN_TIMEOUT_MS = 180_000;

/**
 * @param {Shop} shop
 * @param {ReturnType<typeof legitimateRequests>} requests
 * @param {number} seconds
 * @param {Answer[]} errors is added to
 * @returns {Promise<number>} requests served per second
 */
async function serveHonest(shop, requests, seconds, errors) {
  const end = performance.now() + seconds * 1_000;
  let served = 0;
  const call = async () => {
    const request = requests.next().value;
    const answer = await shop.cluster.send(senderOf(shop, request), request);
    if (!answer.isVerified) errors.push(answer);
    else if (performance.now() < end) served++;
  };
  await driveLoad({ kind: "closed", callers: CALLERS }, () => performance.now() >= end, call);
  return served / seconds;
}

/**
 * Sends at a fixed rate, whether or not earlier requests have been answered.
 * @param {Shop} shop
 * @param {readonly Client[]} clients
 * @param {readonly ShopRequest[]} variants
 * @param {number} rate per second
 * @returns {Promise<Answer[]>}
 */
async function flood({ cluster }, clients, variants, rate) {
  /** @type {Answer[]} */
  const answers = [];
  const isOver = (/** @type {number} */ number) => number >= variants.length;
  await driveLoad({ kind: "open", ratePerSecond: rate }, isOver, async ({ number }) => {
    const client = /** @type {Client} */ (clients[number % clients.length]);
    answers[number] = await cluster.send(client, /** @type {ShopRequest} */ (variants[number]));
  });
  return answers;
}

/** Work left over from a flood would slow the next quiet period, and so improve the ratio. @param {Shop} shop */
export async function drain({ cluster }) {
  await pause(REPORT_DELAY_MS);
  const isIdle = await poll(DRAIN_TIMEOUT_MS, async () => (await cluster.pendingRequests()) === 0 || undefined);
  if (!isIdle) throw new Error(`requests were still pending after ${DRAIN_TIMEOUT_MS / 1_000} s`);
}

/**
 * New variants, taken from the vulnerabilities in turn.
 * @param {readonly string[]} names
 * @param {number} seed
 * @param {number} count
 * @returns {ShopRequest[]}
 */
function floodVariants(names, seed, count) {
  const lists = names.map((name) => attacksOn(name, -1 - seed, Math.ceil(count / names.length)).variants);
  return Array.from(
    { length: count },
    (_, index) => /** @type {ShopRequest} */ (lists[index % names.length]?.[Math.floor(index / names.length)]),
  );
}

/**
 * @param {Shop} shop
 * @param {FloodOptions} options
 * @param {(line: string) => void} log
 */
export async function measureFlood(shop, { names, rate, rounds, seconds }, log) {
  const clients = await shop.cluster.addClients(Array.from({ length: ADDRESSES }, (_, index) => `flood-${index + 1}`));
  const variants = floodVariants(names, shop.seed, rate * seconds * rounds);
  const requests = legitimateRequests(shop.seed, "flood");
  /** @type {Answer[]} */
  const errors = [];
  /** @type {Record<string, number>} */
  const outcomes = {};
  const totals = { quiet: 0, flooded: 0 };
  await serveHonest(shop, requests, WARM_UP_SECONDS, errors);
  for (let round = 0; round < rounds; round++) {
    /** @type {("quiet" | "flooded")[]} */
    const periods = round % 2 === 0 ? ["quiet", "flooded"] : ["flooded", "quiet"];
    for (const period of periods) {
      await drain(shop);
      const [served, answers] = await Promise.all([
        serveHonest(shop, requests, seconds, errors),
        flood(shop, clients, period === "flooded" ? variants.splice(0, rate * seconds) : [], rate),
      ]);
      const actions = await shop.cluster.actionsOn(answers);
      for (const { requestId, status } of answers) {
        const unmatched = status === 403 && requestId === "" ? "blocked" : "missed";
        const outcome = status === 200 ? "exploited" : (actions.get(requestId) ?? unmatched);
        outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
      }
      totals[period] += served;
      log(
        `round ${round + 1}, ${period}: ${Math.round(served)} honest requests a second, ${errors.length} errors so far`,
      );
    }
  }
  return {
    addresses: ADDRESSES,
    variantsPerSecond: rate,
    outcomes,
    quietPerSecond: Math.round(totals.quiet / rounds),
    floodedPerSecond: Math.round(totals.flooded / rounds),
    ratio: totals.flooded / totals.quiet,
    honestErrors: errors.length,
    firstError: errors[0] && `${errors[0].status} ${errors[0].text}`,
  };
}
