/** Conduit's users, each with a loopback address of its own outside 127.0.0.0/16, which is never blocked. */
import { randomUUID } from "node:crypto";
import { Agent, request } from "node:http";
import { setTimeout as pause } from "node:timers/promises";

/**
 * @typedef {object} Answer
 * @property {number} status 0 if there was no response
 * @property {any} json
 * @property {import("node:http").IncomingHttpHeaders} headers
 * @property {number} ms
 */

const TIMEOUT_MS = 30_000;
const RETRY_MS = 500;
const RETRIES_MAX = 120;
const PASSWORD = "a password for benchmarks";

export class Visitor {
  /** Below the regulator's idle timeout, so that no request is sent on a connection that is being closed. */
  #agent = new Agent({ keepAlive: true, timeout: 20_000 });
  #url;
  token = "";

  /** @param {string} url @param {string} name @param {string} address */
  constructor(url, name, address) {
    this.#url = url;
    this.name = name;
    this.address = address;
  }

  async register() {
    const user = { username: this.name, email: `${this.name}@example.org`, password: PASSWORD };
    this.token = (await this.expect(201, "POST", "/api/users", { user })).user.token;
    return this;
  }

  logIn() {
    return this.settle("POST", "/api/users/login", { user: { email: `${this.name}@example.org`, password: PASSWORD } });
  }

  /** Sends a request once. @param {string} method @param {string} path @param {unknown} [body] @returns {Promise<Answer>} */
  send(method, path, body, key = randomUUID()) {
    const startedAt = performance.now();
    const headers = {
      "content-type": "application/json",
      "idempotency-key": key,
      ...(this.token && { authorization: `Token ${this.token}` }),
    };
    return new Promise((resolve) => {
      /** @param {number} status @param {Answer["headers"]} fields @param {unknown} json */
      const end = (status, fields, json) =>
        resolve({ status, headers: fields, json, ms: performance.now() - startedAt });
      const options = { method, headers, agent: this.#agent, localAddress: this.address };
      request(`${this.#url}${path}`, { ...options, signal: AbortSignal.timeout(TIMEOUT_MS) }, (response) => {
        response.toArray().then(
          (chunks) =>
            end(response.statusCode ?? 0, response.headers, JSON.parse(Buffer.concat(chunks).toString() || "null")),
          (error) => end(0, {}, error.message),
        );
      })
        .on("error", (error) => end(0, {}, error.message))
        .end(body === undefined ? undefined : JSON.stringify(body));
    });
  }

  /** Retries with the same key until the answer is final. @param {string} method @param {string} path @param {unknown} [body] */
  async settle(method, path, body) {
    const key = randomUUID();
    for (let retries = 0; ; retries++) {
      const answer = await this.send(method, path, body, key);
      if (![0, 429, 503, 504].includes(answer.status) || retries === RETRIES_MAX) return answer;
      await pause(RETRY_MS);
    }
  }

  /** @param {number} status @param {string} method @param {string} path @param {unknown} [body] @returns {Promise<any>} */
  async expect(status, method, path, body) {
    const answer = await this.settle(method, path, body);
    if (answer.status === status) return answer.json;
    throw new Error(`${method} ${path}: ${status} expected, got ${answer.status} ${JSON.stringify(answer.json)}`);
  }

  /** @param {string} title @param {string} description @returns {Promise<string>} the slug */
  async publish(title, description) {
    const article = { title, description, body: "Some text. ".repeat(90), tagList: ["news"] };
    return (await this.expect(201, "POST", "/api/articles", { article })).article.slug;
  }

  close() {
    this.#agent.destroy();
  }
}

const REGISTERING_AT_ONCE = 4;

/**
 * @param {string} url
 * @param {string} prefix of their names
 * @param {number} count at most 60 000
 * @param {number} network the second number of their addresses
 */
export async function registerVisitors(url, prefix, count, network) {
  const visitors = Array.from(
    { length: count },
    (_, index) =>
      new Visitor(url, `${prefix}-${index + 1}`, `127.${network}.${Math.floor(index / 250)}.${1 + (index % 250)}`),
  );
  const waiting = [...visitors];
  const work = async () => {
    for (let visitor = waiting.shift(); visitor; visitor = waiting.shift()) (await visitor.register()).close();
  };
  await Promise.all(Array.from({ length: REGISTERING_AT_ONCE }, work));
  return visitors;
}
