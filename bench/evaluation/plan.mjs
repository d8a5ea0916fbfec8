/**
 * Repeats the measurements published with this system's design: latency by request and reply size, throughput by
 * clients and objects, a request's latency breakdown, and CPU-bound handlers. The cluster's two configurations are
 * compared with an unprotected server, and with a group whose replicas execute every request in the same order.
 */
export const SIZES = /** @type {const} */ ([
  [10_000, 10_000],
  [100, 10_000],
  [10_000, 100],
  [100, 100],
]);
export const OBJECTS = /** @type {const} */ ([1, 100, 200]);
export const CALLERS = /** @type {const} */ ([1, 2, 4, 7, 10]);
export const WORK_MS = /** @type {const} */ ([1, 10]);

/**
 * `threads`: the server without protection, with a thread for each core, which pays where handlers compute.
 * @typedef {"basic" | "optimized" | "ordered" | "plain" | "threads"} SystemName
 *
 * @typedef {object} Setting of one point
 * @property {"latency" | "objects" | "work"} figure
 * @property {SystemName} system
 * @property {number} callers
 * @property {number} objects
 * @property {number} workMs CPU time of the handler's computation
 * @property {number} requestLength
 * @property {number} replyLength
 */

const SMALL = { requestLength: 100, replyLength: 100, workMs: 0, objects: 1, callers: 1 };

/** In the order of a round: at each point systems take turns. @returns {Setting[]} */
export function settings() {
  /** @type {Setting[]} */
  const all = [];
  /** @param {Partial<Setting> & Pick<Setting, "figure">} setting @param {SystemName[]} systems */
  const add = (setting, ...systems) => {
    for (const system of systems) all.push({ ...SMALL, ...setting, system });
  };
  for (const [requestLength, replyLength] of SIZES)
    add({ figure: "latency", requestLength, replyLength }, "basic", "optimized");
  for (const callers of CALLERS) {
    for (const objects of OBJECTS)
      add({ figure: "objects", callers, objects }, "basic", "optimized", "ordered", "plain");
    for (const workMs of WORK_MS) add({ figure: "work", callers, workMs }, "optimized", "ordered", "threads");
  }
  return all;
}
