/** A cluster that serves the vulnerable shop, with its clients and its administration API. */
import { randomUUID } from "node:crypto";
import { Agent, request } from "node:http";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";

/** @typedef {import("../../examples/vulnerable-shop/traffic/variants.mjs").ShopRequest} ShopRequest */
/** @typedef {{ name: string, key: string, address: string }} Client */
/**
 * @typedef {object} Answer
 * @property {number} status 0 if there was no response
 * @property {string} requestId empty if the response has none
 * @property {boolean} isVerified the application's reply or refusal, as opposed to an error of the cluster
 * @property {string} text
 */
/** @typedef {"rejected" | "suspect-lane"} Action */

const SHOP = fileURLToPath(new URL("../../examples/vulnerable-shop", import.meta.url));
const ANSWER_TIMEOUT_MS = 30_000;
const RETRY_TIMEOUT_MS = 120_000;
const POLL_MS = 200;
/** A query is sent in its URL. */
const SCREENED_IDS_MAX = 100;

/** @param {Answer} answer */
export const isRetryable = ({ status }) => [0, 429, 503, 504].includes(status);

/**
 * Polls until the probe has a value.
 * @template T
 * @param {number} timeoutMs
 * @param {() => Promise<T | undefined>} probe
 * @returns {Promise<T | undefined>} undefined after the timeout
 */
export async function poll(timeoutMs, probe) {
  for (const deadline = performance.now() + timeoutMs; performance.now() < deadline; await pause(POLL_MS)) {
    const value = await probe();
    if (value !== undefined) return value;
  }
  return undefined;
}

export class ShopCluster {
  #cluster;
  #groups = 0;
  // Below the regulator's idle timeout, so that no request is sent on a connection that is being closed.
  #agent = new Agent({ keepAlive: true, timeout: 45_000 });

  /** @param {import("../../e2e/harness/local-cluster.ts").LocalCluster} cluster */
  constructor(cluster) {
    this.#cluster = cluster;
    this.api = cluster.api;
  }

  start() {
    return this.#cluster.start(["--app", SHOP, "--production"]);
  }

  async stop() {
    this.#agent.destroy();
    await this.#cluster.redoubt("down");
  }

  /**
   * Adds clients, each with a loopback address of its own outside 127.0.0.0/16, which is never blocked.
   * @param {readonly string[]} names at most 254
   * @returns {Promise<Client[]>}
   */
  async addClients(names) {
    const group = ++this.#groups;
    const clients = [];
    for (const name of names) {
      const { key } = await this.api.clients.add.mutate({ client: name });
      clients.push({ name, key, address: `127.20.${group}.${clients.length + 1}` });
    }
    return clients;
  }

  /** @param {"learning" | "blocking"} what @param {boolean} paused */
  async setPaused(what, paused) {
    await this.api.signatures.pause.mutate({ what, paused, reason: "npm run learning" });
  }

  /** @returns {Promise<number>} requests in L3, as the regulator last reported */
  async pendingRequests() {
    return (await this.api.cluster.status.query()).logs.L3;
  }

  /**
   * What learned signatures did with these requests. The others are absent.
   * @param {readonly Answer[]} answers
   * @returns {Promise<Map<string, Action>>} by request ID
   */
  async actionsOn(answers) {
    const ids = answers.map(({ requestId }) => requestId).filter((id) => id !== "");
    const actions = new Map();
    for (let from = 0; from < ids.length; from += SCREENED_IDS_MAX) {
      const requestIds = ids.slice(from, from + SCREENED_IDS_MAX);
      for (const { requestId, action } of await this.api.signatures.screened.query({ requestIds }))
        actions.set(requestId, action);
    }
    return actions;
  }

  /**
   * Sends a request once.
   * @param {Client} client
   * @param {ShopRequest} shopRequest
   * @param {string} [idempotencyKey]
   * @returns {Promise<Answer>}
   */
  send({ key, address }, { operation, input }, idempotencyKey = randomUUID()) {
    const headers = {
      authorization: `Bearer ${key}`,
      "content-type": "application/json",
      "idempotency-key": idempotencyKey,
    };
    return new Promise((resolve) => {
      /** @param {Error} error */
      const fail = ({ message }) => resolve({ status: 0, requestId: "", isVerified: false, text: message });
      const options = {
        method: "POST",
        agent: this.#agent,
        localAddress: address,
        timeout: ANSWER_TIMEOUT_MS,
        headers,
      };
      const sent = request(`${this.#cluster.caller.url}/v1/operations/${operation}`, options, (response) => {
        let text = "";
        response.setEncoding("utf8").on("error", fail);
        response.on("data", (chunk) => {
          text += chunk;
        });
        response.on("end", () => {
          const status = response.statusCode ?? 0;
          const isVerified = status === 200 || text.includes('"type":"urn:redoubt:vulnerable-shop:');
          resolve({ status, requestId: String(response.headers["redoubt-request-id"] ?? ""), isVerified, text });
        });
      });
      sent.on("timeout", () => sent.destroy(new Error("no response in time")));
      sent.on("error", fail).end(JSON.stringify(input));
    });
  }

  /**
   * Retries with the same key, as a client should.
   * @param {Client} client
   * @param {ShopRequest} shopRequest
   * @returns {Promise<Answer>}
   */
  async sendUntilAnswered(client, shopRequest) {
    const idempotencyKey = randomUUID();
    const deadline = performance.now() + RETRY_TIMEOUT_MS;
    // A retry from a client that was blocked meanwhile gets no request ID.
    let requestId = "";
    for (; ; await pause(POLL_MS)) {
      const answer = await this.send(client, shopRequest, idempotencyKey);
      requestId ||= answer.requestId;
      if (!isRetryable(answer) || performance.now() > deadline) return { ...answer, requestId };
    }
  }
}
