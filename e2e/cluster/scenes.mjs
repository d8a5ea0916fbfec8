/** Calls to the manager's administration API: fault injection, request traces, quarantine and alerts. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { serversOf, status } from "./cluster.mjs";
import { until } from "./place.mjs";

/** @typedef {import("./place.mjs").Place} Place */

const ANSWER_LIMIT_MS = 30_000;
const SCENE_LIMIT_MS = 60_000;

/** @param {Place} place */
const tokenOf = ({ data }) => readFileSync(join(data, "secrets", "admin-token"), "utf8").trim();

/**
 * @param {Place} place
 * @param {string} procedure
 * @param {unknown} input
 * @param {"GET" | "POST"} method
 * @param {number} [limitMs]
 * @returns {Promise<any>}
 */
export async function administer(place, procedure, input, method, limitMs = ANSWER_LIMIT_MS) {
  const body = JSON.stringify({ json: input });
  const query = method === "GET" ? `?input=${encodeURIComponent(body)}` : "";
  const response = await fetch(`http://127.0.0.1:${place.portBase + 2}/trpc/${procedure}${query}`, {
    method,
    headers: { authorization: `Bearer ${tokenOf(place)}`, "content-type": "application/json" },
    signal: AbortSignal.timeout(limitMs),
    ...(method === "POST" ? { body } : {}),
  });
  const answer = await response.json();
  if (answer.error !== undefined) throw new Error(`${procedure}: ${answer.error.json?.message ?? response.status}`);
  return answer.result.data.json;
}

/**
 * The trace of one request, as `redoubt request show` prints it.
 * @param {Place} place
 * @param {string} requestId
 */
export const showRequest = (place, requestId) => administer(place, "requests.show", { requestId }, "GET");

/**
 * A quarantined request, as reviewers see it.
 * @param {Place} place
 * @param {string} requestId
 */
export const quarantined = (place, requestId) => administer(place, "quarantine.item", { requestId }, "GET");

/**
 * Like `redoubt quarantine release` and `confirm`. Rejects with the manager's reason if it refuses.
 * @param {Place} place
 * @param {string} requestId
 * @param {"release" | "confirm"} decision
 */
export const decideQuarantined = (place, requestId, decision) =>
  administer(place, `quarantine.${decision}`, { requestId, reason: "looked at it" }, "POST");

/**
 * The active blocks and signatures.
 * @param {Place} place
 * @returns {Promise<{ hosts: any[], signatures: any[] }>}
 */
export async function screening(place) {
  const [hosts, signatures] = await Promise.all(
    ["hosts.list", "signatures.list"].map((procedure) => administer(place, procedure, undefined, "GET")),
  );
  return { hosts, signatures };
}

/**
 * As `redoubt status --json`, without starting a process for it.
 * @param {Place} place
 * @returns {Promise<any>}
 */
export const clusterStatus = (place) => administer(place, "cluster.status", undefined, "GET");

/**
 * As `redoubt client add`.
 * @param {Place} place
 * @param {string} client
 * @returns {Promise<{ key: string }>}
 */
export const addClient = (place, client) => administer(place, "clients.add", { client, roles: [] }, "POST");

/**
 * As `redoubt quarantine list`.
 * @param {Place} place
 * @returns {Promise<any[]>}
 */
export const quarantineList = async (place) =>
  (await administer(place, "quarantine.list", { limit: 500 }, "GET")).items;

/**
 * The newest incidents, closed ones too.
 * @param {Place} place
 * @returns {Promise<any[]>}
 */
export const incidents = (place) => administer(place, "incidents.list", { limit: 500 }, "GET");

/**
 * Subscribes a webhook to every incident, as the Alerts page does.
 * @param {Place} place
 * @param {string} address
 * @param {number} [afterMinutes] notify only about incidents that stay unacknowledged for this long
 * @returns {Promise<{ subscriptionId: string }>}
 */
export const addSubscription = (place, address, afterMinutes = 0) =>
  administer(
    place,
    "subscriptions.add",
    { channel: "webhook", address, minimumSeverity: "info", afterMinutes },
    "POST",
  );

/**
 * Configures a mail server on a local port, as the Alerts page does.
 * @param {Place} place
 * @param {number} port
 */
export function setMailServer(place, port) {
  const server = { host: "127.0.0.1", port, security: "offered", from: "redoubt@example.org" };
  return administer(place, "senders.setMail", { ...server, user: null, authorityPem: null }, "POST");
}

/**
 * Configures a mail server on a local port and subscribes an address, as the Alerts page does.
 * @param {Place} place
 * @param {string} address
 * @param {number} port
 * @returns {Promise<{ subscriptionId: string }>}
 */
export async function addMailSubscription(place, address, port) {
  await setMailServer(place, port);
  return administer(place, "subscriptions.add", { channel: "email", address, minimumSeverity: "critical" }, "POST");
}

/**
 * @param {Place} place
 * @param {string} subscriptionId
 */
export const orderTest = (place, subscriptionId) =>
  administer(place, "subscriptions.testSend", { subscriptionId }, "POST");

/**
 * The deliveries of all subscriptions, newest first.
 * @param {Place} place
 * @returns {Promise<{ deliveryId: string, subscriptionId: string, purpose: string, state: string }[]>}
 */
export const deliveries = (place) => administer(place, "subscriptions.deliveries", { limit: 500 }, "GET");

/**
 * @param {Place} place
 * @param {string} subscriptionId
 * @param {string} code
 */
export const verifySubscription = (place, subscriptionId, code) =>
  administer(place, "subscriptions.verify", { subscriptionId, code }, "POST");

/**
 * @param {Place} place
 * @param {string} subscriptionId
 */
export const removeSubscription = (place, subscriptionId) =>
  administer(place, "subscriptions.remove", { subscriptionId }, "POST");

/**
 * The newest events of the feed, oldest first.
 * @param {Place} place
 * @returns {Promise<any[]>}
 */
export const newestEvents = async (place) =>
  (await administer(place, "cluster.events", { limit: 200 }, "GET")).events.reverse();

/**
 * Replaces every execution server with one that runs the scene's code until the cluster stops.
 * @param {Place} place
 * @param {string} scene
 */
export async function setScene(place, scene) {
  const pids = async () =>
    serversOf(await status(place))
      .filter(({ component, state, pid }) => component === "execution-server" && state === "up" && pid !== null)
      .map(({ pid }) => pid);
  const before = await pids();
  await administer(place, "drills.start", { drill: scene }, "POST");
  await until("every execution server replaced", SCENE_LIMIT_MS, async () => {
    const now = await pids();
    return now.length >= before.length && now.every((pid) => !before.includes(pid)) ? true : undefined;
  });
}
