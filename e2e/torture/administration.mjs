/** Queries the administration API in-process, because polling every few milliseconds must be cheap. */
import { until } from "../cluster/place.mjs";
import { administer } from "../cluster/scenes.mjs";

/** @typedef {import("../cluster/place.mjs").Place} Place */
/** @typedef {{ name: string, pid: number | null, state: string, component: string, role: string, node: string, unready?: string }} ServerNow */
/** @typedef {{ servers: ServerNow[], nodes: { name: string, pid: number | null, state: string }[], processes: { name: string, pid: number }[], short: string[] }} ClusterNow */

const ANSWER_LIMIT_MS = 5_000;
const ORDER_LIMIT_MS = 60_000;
const POLL_MS = 100;

/**
 * @param {Place} place
 * @param {string} procedure
 * @param {unknown} [input]
 * @returns {Promise<any>} rejects when the manager does not answer or refuses
 */
export const ask = (place, procedure, input) => administer(place, procedure, input, "GET", ANSWER_LIMIT_MS);

/**
 * Has something changed.
 * @param {Place} place
 * @param {string} procedure
 * @param {unknown} input
 * @returns {Promise<any>} rejects when the manager does not answer or refuses
 */
export const order = (place, procedure, input) => administer(place, procedure, input, "POST", ORDER_LIMIT_MS);

/**
 * @param {Place} place
 * @returns {Promise<ClusterNow>}
 */
export async function poll(place) {
  const { nodes, degrees, processes } = await ask(place, "cluster.status");
  return {
    servers: nodes.flatMap((/** @type {any} */ node) =>
      node.servers.map((/** @type {any} */ server) => ({ ...server, node: node.name })),
    ),
    nodes,
    processes,
    short: Object.entries(degrees)
      .filter(([, { live, wanted }]) => live < wanted)
      .map(([component]) => component),
  };
}

/** @param {string} url @returns {Promise<boolean>} */
export const answersWell = (url) =>
  fetch(url, { signal: AbortSignal.timeout(ANSWER_LIMIT_MS) }).then(
    async (response) => {
      await response.arrayBuffer();
      return response.status === 200;
    },
    () => false,
  );

/**
 * `until`, looking every few milliseconds.
 * @template Value
 * @param {string} what
 * @param {number} limitMs
 * @param {() => Promise<Value | undefined>} find
 * @returns {Promise<Value>}
 */
export const soon = (what, limitMs, find) => until(what, limitMs, find, POLL_MS);
