import { createTRPCClient, httpLink } from "@trpc/client";
import { io } from "socket.io-client";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { MemoryFeed, recordedApi, recordingPort, tokenMaker } from "../../../../fixtures/recording-port.ts";
import { AdministrationError } from "../../api/actor.ts";
import { type AdministrationServer, startAdministrationServer } from "../../api/server.ts";
import type { AdministrationRouter } from "../../router.ts";
import { DATABASE_START_MS, startTestDatabase, type TestDatabase } from "../../testing/manager-database.ts";
import { ApiTokens } from "./api-tokens.ts";
import superjson from "superjson";

const adminToken = "t".repeat(43);
const recorded = recordingPort();
let now = Date.parse("2026-03-01T12:00:00Z");
let db: TestDatabase;
let server: AdministrationServer;

async function serve(tokens: ApiTokens): Promise<AdministrationServer> {
  const port = new Proxy(recorded.port, {
    get: (port, name) => (name === "tokens" ? tokens : Reflect.get(port, name)),
  });
  return startAdministrationServer({
    listen: { host: "127.0.0.1", port: 0 },
    ...recordedApi({ port }),
    feed: new MemoryFeed(),
    adminToken,
    jwks: (await tokenMaker()).jwks,
    sessions: { revoked: async () => new Set() },
    allowedOrigins: () => [],
    onFault: () => undefined,
  });
}

beforeAll(async () => {
  db = await startTestDatabase();
  server = await serve(new ApiTokens(db.database, () => now));
}, DATABASE_START_MS);

afterAll(async () => {
  await server.close();
  await db.stop();
});

const api = (token: string, { url } = server) =>
  createTRPCClient<AdministrationRouter>({
    links: [httpLink({ url: `${url}/trpc`, transformer: superjson, headers: { authorization: `Bearer ${token}` } })],
  });
const create = (name: string, role: "viewer" | "admin" = "viewer", lifetimeSeconds: number | null = null) =>
  api(adminToken).tokens.create.mutate({ name, role, lifetimeSeconds });
const status = (httpStatus: number) => ({ data: { httpStatus } });

test("a token acts with its role under its own name, and is neither stored nor audited", async () => {
  const { token } = await create("grafana");
  expect(await api(token).cluster.whoAmI.query()).toMatchObject({
    name: "token:grafana",
    role: "viewer",
    via: "token",
  });
  await expect(api(token).clients.revoke.mutate({ client: "shop" })).rejects.toMatchObject(status(403));
  await expect(api(`${token}x`).cluster.whoAmI.query()).rejects.toMatchObject(status(401));
  const stored = await db.database.answering((store) => store.apiTokens.list());
  expect(JSON.stringify([stored, recorded.audited, await api(adminToken).tokens.list.query()])).not.toContain(token);
});

test("a token is rejected from the second it expires, after 90 days by default", async () => {
  const { token } = await create("short", "viewer", 60);
  now += 59_999;
  await api(token).cluster.whoAmI.query();
  now += 1;
  await expect(api(token).cluster.whoAmI.query()).rejects.toMatchObject(status(401));
  const usual = await api(adminToken).tokens.create.mutate({ name: "usual", role: "viewer" });
  expect(Date.parse(usual.expiresAt ?? "") - now).toBe(90 * 86_400_000);
});

test("revocation rejects the token, closes its live socket and survives a failover, as does the last use", async () => {
  const { token } = await create("leaked");
  const socket = io(server.url, {
    path: "/live",
    addTrailingSlash: false,
    reconnection: false,
    extraHeaders: { authorization: `Bearer ${token}` },
  });
  await new Promise((greeted) => socket.once("greeting", greeted));
  const closed = new Promise((resolve) => socket.once("disconnect", resolve));
  await api(adminToken).tokens.revoke.mutate({ name: "leaked" });
  await expect(api(token).cluster.whoAmI.query()).rejects.toMatchObject(status(401));
  expect(await closed).toBe("io server disconnect");
  await vi.waitFor(async () => {
    const next = new ApiTokens(db.database, () => now);
    expect(await next.authenticate(token)).toBeNull();
    const lastUsedAt = new Date(now).toISOString();
    expect(await next.list()).toContainEqual(expect.objectContaining({ name: "leaked", state: "revoked", lastUsedAt }));
  }, 10_000);
  await expect(create("leaked")).rejects.toMatchObject(status(409));
});

test("no token can create tokens, manage users or be the second approver", async () => {
  const { token } = await create("deploy", "admin");
  await api(token).clients.revoke.mutate({ client: "shop" });
  await expect(api(token).tokens.create.mutate({ name: "heir", role: "admin" })).rejects.toMatchObject(status(403));
  expect((await api(token).cluster.whoAmI.query()).permissions).not.toContain("people.manage");
  await expect(create("second", "approver" as never)).rejects.toThrow("role: expected one of viewer");
});

test("while the tokens cannot be read the API answers 503, not 401, and recovers afterwards", async () => {
  const { token } = await create("patient");
  let isDown = true;
  const next = await serve(
    new ApiTokens({
      answering: (work) =>
        isDown ? Promise.reject(new AdministrationError("unavailable", "down")) : db.database.answering(work),
    }),
  );
  await expect(api(token, next).cluster.whoAmI.query()).rejects.toMatchObject(status(503));
  const download = await fetch(`${next.url}/isolated/1`, { headers: { authorization: `Bearer ${token}` } });
  expect(download.status).toBe(503);
  isDown = false;
  await api(token, next).cluster.whoAmI.query();
  isDown = true;
  expect((await api(token, next).cluster.whoAmI.query()).name).toBe("token:patient");
  await next.close();
});
