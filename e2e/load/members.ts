/** End users of e2e/applications/members, as clients that retry and that log in again when their token is refused. */
import { randomUUID } from "node:crypto";
import { expect } from "vitest";
import type { Caller } from "../harness/http.ts";
import { until } from "../harness/wait.ts";

const LIMIT_MS = 120_000;
const ATTEMPT_LIMIT_MS = 30_000;
const RETRY_MS = 200;
const PIN = "1234";

interface Reply {
  readonly status: number;
  readonly body: { readonly token?: string; readonly text?: string | null };
}

export class Member {
  token = "";
  readonly counts = { notes: 0, retries: 0, logins: 0, longestMs: 0 };
  readonly #caller: Caller;
  readonly #account: { readonly email: string; readonly password: string };

  constructor(caller: Caller, name: string) {
    this.#caller = caller;
    this.#account = { email: `${name}@example.org`, password: randomUUID() };
  }

  /** Retries with the same idempotency key until the cluster has decided. */
  async send(method: string, path: string, body?: object, token?: string): Promise<Reply> {
    const headers = {
      "content-type": "application/json",
      "idempotency-key": randomUUID(),
      ...(token && { authorization: `Token ${token}` }),
    };
    const startedAt = performance.now();
    let attempts = 0;
    const attempt = async (): Promise<Reply> => {
      if (attempts++ > 0) this.counts.retries++;
      const request = { method, headers, signal: AbortSignal.timeout(ATTEMPT_LIMIT_MS) };
      const response = await fetch(this.#caller.url + path, {
        ...request,
        ...(body && { body: JSON.stringify(body) }),
      });
      const text = await response.text();
      if (response.status > 500) throw new Error(text);
      return { status: response.status, body: JSON.parse(text) };
    };
    const reply = await until(`${method} ${path}`, LIMIT_MS, attempt, RETRY_MS);
    this.counts.longestMs = Math.max(this.counts.longestMs, performance.now() - startedAt);
    return reply;
  }

  async register(): Promise<void> {
    const reply = await this.send("POST", "/users", this.#account);
    expect(reply).toMatchObject({ status: 201 });
    this.token = reply.body.token ?? "";
  }

  async logIn(): Promise<void> {
    const reply = await this.send("POST", "/login", this.#account);
    expect(reply).toMatchObject({ status: 200 });
    this.token = reply.body.token ?? "";
    this.counts.logins++;
  }

  async #asUser(method: string, path: string, body: object): Promise<Reply> {
    const reply = await this.send(method, path, body, this.token);
    if (reply.status !== 401) return reply;
    await this.logIn();
    return this.send(method, path, body, this.token);
  }

  async saveNote(): Promise<void> {
    const note = { text: String(++this.counts.notes), pin: PIN };
    expect(await this.#asUser("PUT", "/note", note)).toMatchObject({ status: 200 });
  }

  /** The note opens only if the PIN still has the digest that was stored with it. */
  async checkNote(): Promise<void> {
    const expected = { status: 200, body: { text: String(this.counts.notes) } };
    expect(await this.#asUser("POST", "/note/open", { pin: PIN })).toEqual(expected);
  }
}

/** Each member saves and reads its note, one request after the other, until the work is done. Returns the figures. */
export async function whileMembersWork(members: readonly Member[], work: () => Promise<void>): Promise<string> {
  const total = (name: "notes" | "retries" | "logins"): number =>
    members.reduce((sum, { counts }) => sum + counts[name], 0);
  const before = { notes: total("notes"), retries: total("retries"), logins: total("logins") };
  for (const { counts } of members) counts.longestMs = 0;
  let isOver = false;
  const run = async (member: Member): Promise<void> => {
    while (!isOver) {
      await member.saveNote();
      await member.checkNote();
    }
  };
  const end = (): void => {
    isOver = true;
  };
  await Promise.all([work().finally(end), ...members.map(run)]).finally(end);
  const longest = Math.max(...members.map(({ counts }) => counts.longestMs)) / 1_000;
  return `${2 * (total("notes") - before.notes)} requests, ${total("retries") - before.retries} retries, ${total("logins") - before.logins} new logins, slowest ${longest.toFixed(1)} s`;
}
