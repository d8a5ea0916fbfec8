/** A Conduit client that knows nothing of Redoubt: no idempotency keys and no retries. It validates every reply. */
import { strict as assert } from "node:assert";
import type { Json } from "../harness/http.ts";
import type { ApiDescription } from "./description.ts";
import { passwordFor } from "./passwords.ts";

export type User = { username: string; email: string; password: string; token: string };
export interface Call {
  /** values of the path's parameters */
  path?: Record<string, string | number>;
  query?: Record<string, string | number | undefined>;
  body?: unknown;
  as?: { token: string };
}

const REQUEST_LIMIT_MS = 30_000;
export const TIMESTAMP = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/;

export class Api {
  succeeded: Set<string> = new Set();
  validated = 0;
  #cluster;
  #descriptions;

  constructor(cluster: { url: string }, descriptions: ApiDescription[]) {
    this.#cluster = cluster;
    this.#descriptions = descriptions;
  }

  get url() {
    return `${this.#cluster.url}/api`;
  }

  /** @param operation as `GET /articles/{slug}` */
  async send(
    operation: string,
    { path = {}, query = {}, body, as }: Call = {},
  ): Promise<{ status: number; body: Json }> {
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

  /** Returns the body of a reply that must have this status. */
  async expect(status: number, operation: string, call: Call = {}) {
    const reply = await this.send(operation, call);
    const what = `${operation} ${JSON.stringify({ ...call.path, ...call.query })}`;
    assert.equal(
      reply.status,
      status,
      `${what}: ${status} expected, got ${reply.status} ${JSON.stringify(reply.body)}`,
    );
    return reply.body;
  }

  async register(username: string, email: string = `${username}@example.com`): Promise<User> {
    const given = { username, email, password: passwordFor(username) };
    const { user } = await this.expect(201, "POST /users", { body: { user: given } });
    assert.deepEqual([user.username, user.email], [username, email]);
    return { ...given, token: user.token };
  }

  async publish(as: { token: string }, fields: Record<string, unknown>) {
    const article = { description: "A description", body: "A body", ...fields };
    return (await this.expect(201, "POST /articles", { as, body: { article } })).article;
  }
}
