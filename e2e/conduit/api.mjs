/** A Conduit client that knows nothing of Redoubt: no idempotency keys and no retries. It validates every reply. */
import { strict as assert } from "node:assert";
import { passwordFor } from "./passwords.mjs";

/** @typedef {{ username: string, email: string, password: string, token: string }} User */
/**
 * @typedef {object} Call
 * @property {Record<string, string | number>} [path] values of the path's parameters
 * @property {Record<string, string | number>} [query]
 * @property {unknown} [body]
 * @property {{ token: string }} [as]
 */

const REQUEST_LIMIT_MS = 30_000;
export const TIMESTAMP = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/;

export class Api {
  /** @type {Set<string>} */
  succeeded = new Set();
  validated = 0;
  #cluster;
  #descriptions;

  /**
   * @param {{ url: string }} cluster
   * @param {import("./description.mjs").ApiDescription[]} descriptions
   */
  constructor(cluster, descriptions) {
    this.#cluster = cluster;
    this.#descriptions = descriptions;
  }

  get url() {
    return `${this.#cluster.url}/api`;
  }

  /**
   * @param {string} operation as `GET /articles/{slug}`
   * @param {Call} [call]
   * @returns {Promise<{ status: number, body: any }>}
   */
  async send(operation, { path = {}, query = {}, body, as } = {}) {
    const [method = "", template = ""] = operation.split(" ");
    const url = new URL(this.url + template.replace(/\{(\w+)\}/g, (_, name) => encodeURIComponent(path[name] ?? "")));
    for (const [name, value] of Object.entries(query)) url.searchParams.set(name, String(value));
    const response = await fetch(url, {
      method,
      // Postman sends the first two with every request, also without a body.
      headers: {
        "content-type": "application/json",
        "x-requested-with": "XMLHttpRequest",
        ...(as && { authorization: `Token ${as.token}` }),
      },
      body: body === undefined ? null : JSON.stringify(body),
      signal: AbortSignal.timeout(REQUEST_LIMIT_MS),
    });
    const text = await response.text();
    const type = response.headers.get("content-type") ?? undefined;
    const reply = { status: response.status, type, body: text === "" ? undefined : JSON.parse(text) };
    assert.ok(reply.status < 500 && reply.status !== 429, `${method} ${url}: ${reply.status} ${text}`);
    for (const description of this.#descriptions) description.validate(operation, reply);
    this.validated++;
    if (response.ok) this.succeeded.add(operation);
    return reply;
  }

  /**
   * Returns the body of a reply that must have this status.
   * @param {number} status
   * @param {string} operation
   * @param {Call} [call]
   */
  async expect(status, operation, call = {}) {
    const reply = await this.send(operation, call);
    const what = `${operation} ${JSON.stringify({ ...call.path, ...call.query })}`;
    assert.equal(
      reply.status,
      status,
      `${what}: ${status} expected, got ${reply.status} ${JSON.stringify(reply.body)}`,
    );
    return reply.body;
  }

  /**
   * @param {string} username
   * @param {string} [email]
   * @returns {Promise<User>}
   */
  async register(username, email = `${username}@example.com`) {
    const given = { username, email, password: passwordFor(username) };
    const { user } = await this.expect(201, "POST /users", { body: { user: given } });
    assert.deepEqual([user.username, user.email], [username, email]);
    return { ...given, token: user.token };
  }

  /**
   * @param {{ token: string }} as
   * @param {Record<string, unknown>} fields
   */
  async publish(as, fields) {
    const article = { description: "A description", body: "A body", ...fields };
    return (await this.expect(201, "POST /articles", { as, body: { article } })).article;
  }
}
