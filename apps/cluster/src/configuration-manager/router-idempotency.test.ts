import { randomUUID } from "node:crypto";
import { arbitraryOf } from "@redoubt/application/test";
import * as fc from "fast-check";
import pg from "pg";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { z } from "zod";
import { MemoryFeed, recordedApi, recordingPort, tokenMaker, type TokenMaker } from "../../fixtures/recording-port.ts";
import { deferred } from "../adapters/testing/wait.ts";
import {
  ADMINISTRATION_KEY_KEPT_MS,
  IdempotencyKeys,
  KEPT_REPLY_BYTES_MAX,
} from "./access/idempotency/idempotency-keys.ts";
import { AdministrationError, type Role } from "./api/actor.ts";
import { permissions } from "./api/permissions.ts";
import { type AdministrationServer, startAdministrationServer } from "./api/server.ts";
import type { ProcedureMeta } from "./api/trpc.ts";
import { DATABASE_START_MS, startTestDatabase, type TestDatabase } from "./testing/manager-database.ts";

const rotate = vi.fn<() => Promise<unknown>>();
const recorded = recordingPort({ clientsRotate: rotate });
/** The double answers only with promises, and the description of a cancelled job needs its title at once. */
const jobs = { get: () => ({ stored: { title: "Backup" } }), cancel: recorded.port.base.jobs.cancel };
const port = new Proxy(recorded.port, {
  get: (all, name, self) => (name === "jobs" ? jobs : Reflect.get(all, name, self)),
});
const api = recordedApi({ port });
const servers: AdministrationServer[] = [];
let db: TestDatabase;
let tokens: TokenMaker;
let manager: AdministrationServer;

async function startManager(secret = "the cluster's secret"): Promise<AdministrationServer> {
  const server = await startAdministrationServer({
    ...api,
    listen: { host: "127.0.0.1", port: 0 },
    idempotencyKeys: new IdempotencyKeys(db.database, secret),
    feed: new MemoryFeed(),
    adminToken: "t".repeat(43),
    jwks: tokens.jwks,
    sessions: { revoked: async () => new Set() },
    allowedOrigins: () => [],
    onFault: () => undefined,
  });
  servers.push(server);
  return server;
}

beforeAll(async () => {
  [db, tokens] = await Promise.all([startTestDatabase(), tokenMaker()]);
  manager = await startManager();
}, DATABASE_START_MS);
beforeEach(() => {
  recorded.audited.length = 0;
  rotate.mockReset().mockImplementation(async () => ({ client: "shop", key: `secret-${randomUUID()}` }));
});
afterEach(() => void vi.useRealTimers());
afterAll(async () => {
  await Promise.all(servers.map((server) => server.close()));
  await db.stop();
});

interface Call {
  path?: string;
  input?: unknown;
  role?: Role;
  email?: string;
  to?: AdministrationServer;
}

async function send(key: string, call: Call = {}) {
  const { path = "clients.rotate", input = { client: "shop" }, role = "admin", to = manager } = call;
  const authorization = `Bearer ${await tokens.token(role, { email: call.email ?? "ada@example.org" })}`;
  const response = await fetch(`${to.url}/trpc/${path}`, {
    method: "POST",
    headers: { authorization, "content-type": "application/json", "idempotency-key": key },
    body: JSON.stringify({ json: input }),
  });
  return {
    status: response.status,
    text: await response.text(),
    replayed: response.headers.get("idempotent-replayed"),
  };
}

describe("every change", () => {
  type Step = (options: unknown) => Promise<unknown>;
  type Definition = { meta: ProcedureMeta; inputs: z.ZodType[]; middlewares: Step[] };
  const procedures = Object.entries(api.router._def.procedures) as unknown as [string, { _def: Definition }][];
  const changes = procedures.filter(([, { _def }]) => _def.meta.audited);

  /** Strings that satisfy the checks which a JSON Schema does not express. */
  const WORDS = ["node-1", "https://127.0.0.1/a", "ada@example.org", "/var/a", "A".repeat(40), "127.0.0.1"];

  /** Starts from a generated input, and tries other values for each field that the schema still refuses. */
  async function validInput(schema: z.ZodType): Promise<unknown> {
    const json = z.toJSONSchema(schema, { io: "input", unrepresentable: "any" });
    for (const sample of await fc.sample(arbitraryOf(JSON.parse(JSON.stringify(json))), { seed: 1, numRuns: 100 })) {
      const whole = { input: JSON.parse(JSON.stringify(sample ?? null)) as unknown };
      for (const word of [...WORDS, undefined, undefined]) {
        const { error } = schema.safeParse(whole.input);
        if (error === undefined) return whole.input;
        for (const { path } of error.issues) {
          const names = ["input", ...path];
          const holder = names.slice(0, -1).reduce<unknown>((value, name) => Object(value)[name], whole);
          Object(holder)[names.at(-1) as string] = word;
        }
      }
    }
    throw new Error("No valid input was found. Add a string that the procedure accepts to WORDS.");
  }

  test.each(changes)("%s, sent twice with one key, runs once and is audited once", async (path, { _def }) => {
    // The last step is the procedure's own code. It makes no sense of the double's answers, so its reply is replaced.
    const own = _def.middlewares.at(-1) as Step;
    const effect = vi.fn(async (options: unknown) => {
      await own(options).catch(() => undefined);
      return { ok: true, data: randomUUID() };
    });
    _def.middlewares.splice(-1, 1, effect);
    onTestFinished(() => void _def.middlewares.splice(-1, 1, own));
    const [role] = permissions[_def.meta.permission];
    const [key, call] = [randomUUID(), { path, role, input: await validInput(_def.inputs[0] as z.ZodType) }];
    const [first, second] = [await send(key, call), await send(key, call)];
    expect(effect).toHaveBeenCalledTimes(1);
    expect(recorded.audited).toHaveLength(1);
    expect(first).toMatchObject({ status: 200, replayed: "false" });
    expect(second).toEqual({ ...first, replayed: "true" });
  });
});

test("duplicates that arrive while the change runs get its reply", async () => {
  const [key, [finished, finish]] = [randomUUID(), deferred()];
  const once = vi.spyOn(IdempotencyKeys.prototype, "once");
  rotate.mockImplementation(() => finished.then(() => ({ key: randomUUID() })));
  const answers = Promise.all([send(key), send(key), send(key)]);
  await expect.poll(() => once.mock.calls.length).toBe(3);
  once.mockRestore();
  expect((await send(key, { input: { client: "other" } })).status).toBe(400);
  finish();
  expect(new Set((await answers).map(({ status, text }) => `${status} ${text}`)).size).toBe(1);
  expect([rotate.mock.calls.length, recorded.audited.length]).toEqual([1, 1]);
});

test("a plan that is asked for twice is made once, so that both clicks apply the same one", async () => {
  const input = { component: "execution-server", unit: "count", target: 4 };
  const [key, call] = [randomUUID(), { path: "degrees.plan", input }];
  expect([(await send(key, call)).replayed, (await send(key, call)).replayed]).toEqual(["false", "true"]);
});

test("a key belongs to one call of one caller", async () => {
  const key = randomUUID();
  const first = await send(key, { input: { client: "shop", keepSeconds: 60 } });
  expect((await send(key, { input: { keepSeconds: 60, client: "shop" } })).text).toBe(first.text);
  for (const call of [{ input: { client: "other" } }, { path: "clients.revoke" }])
    expect(await send(key, call)).toMatchObject({ status: 400, text: expect.stringContaining("another change") });
  expect((await send(key, { role: "viewer", input: { client: "shop", keepSeconds: 60 } })).status).toBe(403);
  expect(rotate).toHaveBeenCalledTimes(1);
  const others = await send(key, { email: "ben@example.org", input: { client: "shop", keepSeconds: 60 } });
  expect(others).toMatchObject({ status: 200, replayed: "false" });
  expect(others.text).not.toBe(first.text);
});

test("a refusal is repeated with its field", async () => {
  rotate.mockRejectedValue(new AdministrationError("not-found", "There is no such client.", "client"));
  const key = randomUUID();
  const first = await send(key);
  expect(first).toMatchObject({ status: 404, text: expect.stringContaining('"field":"client"') });
  expect(await send(key)).toEqual({ ...first, replayed: "true" });
});

test("the next manager has the reply, which the database does not show", async () => {
  const key = randomUUID();
  const first = await send(key);
  expect(await send(key, { to: await startManager() })).toEqual({ ...first, replayed: "true" });
  expect((await send(key, { to: await startManager("a rotated secret") })).status).toBe(409);
  expect(rotate).toHaveBeenCalledTimes(1);
  const client = new pg.Client(db.url);
  await client.connect();
  const { rows } = await client.query(`SELECT actor, "keyHash", encode(sealed, 'escape') FROM "IdempotencyKey"`);
  await client.end();
  expect(first.text).toContain("secret-");
  for (const secret of ["secret-", key]) expect(JSON.stringify(rows)).not.toContain(secret);
});

test("the next manager does not repeat a change that its predecessor was killed in", async () => {
  rotate.mockReturnValue(new Promise(() => undefined));
  const key = randomUUID();
  void send(key, { to: await startManager() }).catch(() => undefined);
  await expect.poll(() => rotate.mock.calls.length).toBe(1);
  expect(await send(key)).toMatchObject({ status: 409, text: expect.stringContaining("may or may not") });
  expect(rotate).toHaveBeenCalledTimes(1);
});

test("a long reply is sent but not kept", async () => {
  rotate.mockResolvedValue({ key: "k".repeat(KEPT_REPLY_BYTES_MAX) });
  const key = randomUUID();
  expect((await send(key)).status).toBe(200);
  expect(await send(key)).toMatchObject({ status: 409, text: expect.stringContaining("made already") });
  expect(rotate).toHaveBeenCalledTimes(1);
});

test("a caller's oldest keys make room, and no other's", async () => {
  const claim = (actor: string, number: number) =>
    db.database.answering(({ idempotencyKeys }) =>
      idempotencyKeys.claim(
        { actor, keyHash: String(number) },
        new TextEncoder().encode(randomUUID()),
        new Date(Date.now() + number * 1_000),
        { since: new Date(0), countMax: 2 },
      ),
    );
  await claim("quiet", 0);
  for (const number of [1, 2, 3, 4]) await claim("busy", number);
  expect(await claim("quiet", 0)).toBeDefined();
  expect(await claim("busy", 4)).toBeDefined();
  expect(await claim("busy", 1)).toBeUndefined();
});

test("a key is forgotten after its time", async () => {
  const key = randomUUID();
  await send(key);
  vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + ADMINISTRATION_KEY_KEPT_MS + 1 });
  expect((await send(key)).replayed).toBe("false");
});

test.each([
  ["a key with a space", "a b", "clients.rotate"],
  ["a key that is too long", "k".repeat(201), "clients.rotate"],
  ["one key for a batch", "k", "clients.rotate,clients.rotate?batch=1"],
])("%s is refused", async (_case, key, path) => {
  expect(await send(key, { path })).toMatchObject({ status: 400, text: expect.stringContaining("Idempotency-Key") });
  expect(rotate).not.toHaveBeenCalled();
});
