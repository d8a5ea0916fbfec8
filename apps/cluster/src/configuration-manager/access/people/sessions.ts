/**
 * The manager's view of console sessions: the public keys that verify their tokens, and which sessions are revoked.
 * Both are read from the login database. While that is down, no session can be checked, and so none is accepted.
 */
import {
  type AuthClient,
  AuthReader,
  createAuthClient,
  listenForLogIns,
  LogInEvents,
  type LogInListener,
} from "@redoubt/database/auth";
import type { JSONWebKeySet } from "jose";
import { type Actor, roles } from "../../api/actor.ts";
import type { JwksProvider } from "../../api/authentication.ts";
import type { SessionDirectory } from "../../api/feed.ts";

export interface LoginDatabase {
  /** Undefined until it is created, and while it is refused. */
  url(): string | undefined;
  /** False while it may lack revocations, as after a failover. Rejects if it is down. */
  isCurrent(): Promise<boolean>;
  /** Resolves when no failover can undo the changes so far. */
  recorded(): Promise<void>;
}

export class ConsoleSessions implements JwksProvider, SessionDirectory {
  readonly #database: LoginDatabase;
  #client: AuthClient | undefined;

  constructor(database: LoginDatabase) {
    this.#database = database;
  }

  async keys(): Promise<JSONWebKeySet> {
    const reader = (await this.#database.isCurrent()) && this.#reader();
    if (!reader) return { keys: [] };
    const keys = await reader.verificationKeys();
    return {
      keys: keys.map(({ id, publicKey, algorithm }) => ({
        ...(JSON.parse(publicKey) as JSONWebKeySet["keys"][number]),
        kid: id,
        alg: algorithm ?? "EdDSA",
      })),
    };
  }

  async revoked(sessionIds: readonly string[]): Promise<ReadonlySet<string>> {
    const reader = (await this.#database.isCurrent()) && this.#reader();
    if (!reader) return new Set(sessionIds);
    const now = new Date();
    const areValid = await Promise.all(sessionIds.map((id) => reader.isSessionValid(id, now)));
    return new Set(sessionIds.filter((_id, index) => !areValid[index]));
  }

  /** Undefined for an unknown or banned user, and until the database is created. */
  async actorOf(email: string): Promise<Actor | undefined> {
    if (!(await this.#database.isCurrent())) return undefined;
    const found = await this.#reader()?.findRoles(email, new Date());
    const role = roles.find((each) => each === found?.[0]);
    return role && { name: email, role, via: "console" };
  }

  async close(): Promise<void> {
    await this.#client?.$disconnect();
  }

  /** Undefined until the database is created. */
  get client(): AuthClient | undefined {
    const url = this.#database.url();
    if (url === undefined) return undefined;
    this.#client ??= createAuthClient(url);
    return this.#client;
  }

  /** Undefined until the database is created. */
  get events(): LogInEvents | undefined {
    const { client } = this;
    return client && new LogInEvents(client);
  }

  /** Resolves with a function that stops listening, or with undefined until the database is created. */
  async listen(listener: LogInListener): Promise<(() => Promise<void>) | undefined> {
    const url = this.#database.url();
    return url === undefined ? undefined : listenForLogIns(url, listener);
  }

  #reader(): AuthReader | undefined {
    const { client } = this;
    return client && new AuthReader(client);
  }
}
