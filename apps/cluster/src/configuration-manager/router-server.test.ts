import { generateKeyPairSync } from "node:crypto";
import { Readable } from "node:stream";
import type { FeedEvent, FeedFact, FeedGreeting, TrafficCounters } from "@redoubt/shared";
import { createTRPCClient, httpBatchLink } from "@trpc/client";
import { io, type Socket } from "socket.io-client";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import {
  MemoryFeed,
  recordedApi,
  type RecordingPort,
  recordingPort,
  type TokenMaker,
  tokenMaker,
} from "../../fixtures/recording-port.ts";
import { deferred } from "../adapters/testing/wait.ts";
import { roles } from "./api/actor.ts";
import { permissions } from "./api/permissions.ts";
import { type AdministrationServer, startAdministrationServer } from "./api/server.ts";
import type { AdministrationRouter } from "./router.ts";
import superjson from "superjson";

const adminToken = "t".repeat(43);
const origin = "http://127.0.0.1:7401";
const fact = (host: string): FeedFact => ({ kind: "host.unblocked", severity: "info", host, client: null, by: "ann" });
const auditFact: FeedFact = {
  kind: "audit.appended",
  severity: "info",
  entry: 1,
  actor: "ann",
  action: "x",
  subject: "y",
};

let feed: MemoryFeed;
let recorded: RecordingPort;
let tokens: TokenMaker;
let revoked: Set<string>;
let faults: unknown[];
let server: AdministrationServer;
let sockets: Socket[];

beforeEach(async () => {
  feed = new MemoryFeed(50);
  recorded = recordingPort({
    status: async () => ({ cluster: { name: "bank" } }) as never,
    nodes: () => Promise.reject(new Error("secret detail")),
  });
  tokens = await tokenMaker();
  revoked = new Set();
  faults = [];
  sockets = [];
  server = await startAdministrationServer(options());
});

const options = () => ({
  listen: { host: "127.0.0.1", port: 0 },
  ...recordedApi(recorded, feed),
  feed,
  adminToken,
  jwks: tokens.jwks,
  sessions: { revoked: async (ids: readonly string[]) => new Set(ids.filter((id) => revoked.has(id))) },
  allowedOrigins: () => [origin],
  onFault: (fault: unknown) => void faults.push(fault),
});

afterEach(async () => {
  for (const socket of sockets) socket.disconnect();
  await server.close();
});

function clientWith(token: string) {
  const headers = { authorization: `Bearer ${token}` };
  return createTRPCClient<AdministrationRouter>({
    links: [httpBatchLink({ url: `${server.url}/trpc`, transformer: superjson, headers })],
  });
}

interface Reader {
  socket: Socket;
  hosts: () => string[];
  events: FeedEvent[];
  greetings: FeedGreeting[];
  counters: TrafficCounters[];
}

function reader(token: string, options: { after?: number; origin?: string } = {}): Reader {
  const extraHeaders: Record<string, string> = { authorization: `Bearer ${token}` };
  if (options.origin !== undefined) extraHeaders.origin = options.origin;
  const auth = options.after === undefined ? {} : { after: options.after };
  const socket = io(server.url, {
    path: "/live",
    extraHeaders,
    auth,
    reconnection: false,
    forceNew: true,
    transports: ["websocket"],
  });
  sockets.push(socket);
  const result: Reader = {
    socket,
    events: [],
    greetings: [],
    counters: [],
    hosts: () => result.events.map((event) => ("host" in event ? event.host : event.kind)),
  };
  socket.on("event", (event) => result.events.push(event));
  socket.on("greeting", (greeting) => result.greetings.push(greeting));
  socket.on("traffic", (counters) => result.counters.push(counters));
  return result;
}

/** Reads the socket's state, because it may have connected while the test awaited something else. */
const connected = (socket: Socket) => expect.poll(() => socket.connected, { interval: 5 }).toBe(true);
const refusal = (socket: Socket) =>
  new Promise<string>((resolve) => socket.once("connect_error", ({ message }) => resolve(message)));
const ended = (socket: Socket) => new Promise<void>((resolve) => socket.once("disconnect", () => resolve()));

describe("while the manager reads its records", () => {
  it("serves the cluster status, reports other calls as unavailable, and serves them afterwards", async () => {
    const [opened, open] = deferred();
    await server.close();
    server = await startAdministrationServer({ ...options(), opened });
    const client = clientWith(adminToken);
    expect(await client.cluster.status.query()).toEqual({ cluster: { name: "bank" } });
    expect((await fetch(`${server.url}/healthz`)).status).toBe(503);
    const settings = client.cluster.settings.query();
    const { socket } = reader(adminToken);
    expect(recorded.calls).toEqual(["status"]);
    expect(socket.connected).toBe(false);
    open();
    await Promise.all([settings, connected(socket)]);
    expect((await fetch(`${server.url}/healthz`)).status).toBe(200);
  });
});

describe("tRPC", () => {
  it("authenticates the administration token as `local` and a session token as its user", async () => {
    await clientWith(adminToken).clients.revoke.mutate({ client: "shop" });
    await clientWith(await tokens.token("admin")).clients.revoke.mutate({ client: "shop" });
    expect(recorded.audited.map(({ actor }) => [actor.name, actor.via])).toEqual([
      ["local", "local"],
      ["admin@example.org", "console"],
    ]);
    await expect(clientWith(adminToken).cluster.status.query()).resolves.toMatchObject({ cluster: { name: "bank" } });
  });

  it.each([
    ["a wrong administration token", async () => "u".repeat(43)],
    ["an expired token", () => tokens.token("admin", { expiresAtSeconds: Math.floor(Date.now() / 1000) - 60 })],
    ["a token for another audience", () => tokens.token("admin", { audience: "elsewhere" })],
    ["a token signed by another key", () => tokens.token("admin", { key: generateKeyPairSync("ed25519").privateKey })],
    ["a role that does not exist", () => tokens.token("superuser")],
  ])("refuses %s", async (_case, make) => {
    const call = clientWith(await make()).cluster.status.query();
    await expect(call).rejects.toMatchObject({ data: { httpStatus: 401 } });
    expect(recorded.calls).toEqual([]);
  });

  it("reports internal errors without exposing their detail or stack", async () => {
    const response = await fetch(`${server.url}/trpc/cluster.nodes`, {
      headers: { authorization: `Bearer ${adminToken}` },
    });
    const body = await response.text();
    expect(response.status).toBe(500);
    expect(body).not.toContain("secret detail");
    expect(body).not.toContain("stack");
    expect(String(faults[0])).toContain("secret detail");
  });

  it("returns the newest events and the feed position, filtered by role", async () => {
    for (const each of [fact("h1"), auditFact, fact("h2")]) feed.record(each);
    const recent = await clientWith(await tokens.token("viewer")).cluster.events.query({ limit: 2 });
    expect(recent).toMatchObject({ latest: 3, events: [{ number: 3, host: "h2" }] });
  });

  it("unsubscribes on a POST to a message's link, and never on a GET", async () => {
    const link = `${server.url}/unsubscribe?subscription=s1&token=t1`;
    expect((await fetch(link)).status).toBe(404);
    expect(recorded.calls).toEqual([]);
    const headers = { "content-type": "application/x-www-form-urlencoded" };
    const response = await fetch(link, { method: "POST", headers, body: "List-Unsubscribe=One-Click" });
    expect(response.status).toBe(200);
    expect(recorded.calls).toEqual(["unsubscribe"]);
  });

  async function refusalOf(input: string): Promise<[status: number, message: string]> {
    const headers = { authorization: `Bearer ${adminToken}`, "content-type": "application/json" };
    const response = await fetch(`${server.url}/trpc/blocks.block`, {
      method: "POST",
      headers,
      body: `{"json":${input}}`,
    });
    const { error } = (await response.json()) as { error: { json: { message: string } } };
    return [response.status, error.json.message];
  }

  it("names the limit of an input that is too large or nested too deeply", async () => {
    expect(await refusalOf(`"${"x".repeat(300_000)}"`)).toEqual([413, "The body must not exceed 262144 bytes."]);
    const deep = "[".repeat(100_000) + "]".repeat(100_000);
    expect(await refusalOf(deep)).toEqual([400, "input: expected at most 64 levels of nesting"]);
  });

  it("answers the liveness check", async () => {
    expect(await (await fetch(`${server.url}/healthz`)).json()).toEqual({ ok: true });
    expect((await fetch(`${server.url}/elsewhere`)).status).toBe(404);
  });
});

describe("live feed", () => {
  it("replays the events after a reader's cursor once and in order, then streams new ones", async () => {
    for (const host of ["h1", "h2", "h3"]) feed.record(fact(host));
    const late = reader(adminToken, { after: 1 });
    await connected(late.socket);
    feed.record(fact("h4"));
    await vi.waitFor(() => expect(late.hosts()).toEqual(["h2", "h3", "h4"]), 10_000);
    late.socket.disconnect();
    feed.record(fact("h5"));
    const again = reader(adminToken, { after: 4 });
    await vi.waitFor(() => expect(again.hosts()).toEqual(["h5"]), 10_000);
  });

  it("replays from the start to a reader that had received nothing before the disconnect", async () => {
    feed.record(fact("h1"));
    const first = reader(adminToken, { after: 0 });
    await vi.waitFor(() => expect(first.hosts()).toEqual(["h1"]), 10_000);
  });

  it("gives a new reader only new events and counters", async () => {
    feed.record(fact("h1"));
    const fresh = reader(adminToken);
    await vi.waitFor(() => expect(fresh.greetings).toEqual([{ latest: 1, oldest: 1, gap: false }]), 10_000);
    feed.record(fact("h2"));
    feed.traffic({
      at: new Date().toISOString(),
      edges: [],
      logs: { L1: 0, L2: 0, L3: 0 },
      oldestPendingMs: null,
      requestsPerSecond: 0,
      latencyMs: null,
    });
    await vi.waitFor(() => expect([fresh.hosts(), fresh.counters.length]).toEqual([["h2"], 1]), 10_000);
  });

  it("reports a gap when events after the reader's cursor are no longer retained", async () => {
    for (let index = 0; index < 60; index += 1) feed.record(fact(`h${index}`));
    const old = reader(adminToken, { after: 3 });
    await vi.waitFor(() => expect(old.greetings).toEqual([{ latest: 60, oldest: 11, gap: true }]), 10_000);
  });

  it("checks every event against the reader's role", async () => {
    const viewer = reader(await tokens.token("viewer"));
    const auditor = reader(await tokens.token("auditor"));
    await Promise.all([connected(viewer.socket), connected(auditor.socket)]);
    feed.record(auditFact);
    feed.record(fact("h1"));
    await vi.waitFor(() => expect(auditor.hosts()).toEqual(["audit.appended", "h1"]), 10_000);
    await vi.waitFor(() => expect(viewer.hosts()).toEqual(["h1"]), 10_000);
  });

  it("refuses a reader without a token, and a browser on another site's page", async () => {
    expect(await refusal(reader("nonsense").socket)).toBe("unauthorized");
    expect(await refusal(reader(adminToken, { origin: "http://evil.example" }).socket)).toBe("origin not allowed");
    await connected(reader(adminToken, { origin }).socket);
  });

  it("closes the oldest of many unauthenticated connections, and still serves readers", async () => {
    const before = reader(adminToken);
    await connected(before.socket);
    const handshake = async () => {
      const answer = await fetch(`${server.url}/live?EIO=4&transport=polling`);
      return JSON.parse((await answer.text()).slice(1)).sid as string;
    };
    const statusOf = async (sid: string) =>
      (await fetch(`${server.url}/live?EIO=4&transport=polling&sid=${sid}`, { method: "POST", body: "3" })).status;
    const unauthenticated: string[] = [];
    while (unauthenticated.length < 513) unauthenticated.push(await handshake());
    expect(await statusOf(unauthenticated[0] ?? "")).toBe(400);
    expect(await statusOf(unauthenticated.at(-1) ?? "")).toBe(200);
    const after = reader(adminToken);
    await connected(after.socket);
    expect(before.socket.connected).toBe(true);
  });
  it("closes a socket when its token expires", async () => {
    const valid = reader(await tokens.token("viewer"));
    await connected(valid.socket);
    const expiresAtSeconds = Math.ceil(Date.now() / 1000) + 2;
    const expiring = reader(await tokens.token("viewer", { expiresAtSeconds }));
    const reason = await new Promise((resolve) => expiring.socket.once("disconnect", resolve));
    const lateMs = Date.now() - expiresAtSeconds * 1000;
    expect(reason).toBe("io server disconnect");
    // A timer may fire slightly early by the wall clock.
    expect(lateMs).toBeGreaterThan(-100);
    expect(lateMs).toBeLessThan(2_000);
    expect(valid.socket.connected).toBe(true);
  });

  it("closes a socket within two seconds of its session's revocation, and no other", async () => {
    const gone = reader(await tokens.token("viewer", { sessionId: "gone" }));
    const stays = reader(await tokens.token("viewer", { sessionId: "stays" }));
    await Promise.all([connected(gone.socket), connected(stays.socket)]);
    const before = performance.now();
    revoked.add("gone");
    await ended(gone.socket);
    expect(performance.now() - before).toBeLessThan(2_000);
    expect(stays.socket.connected).toBe(true);
  });

  it("closes its sockets when the server closes", async () => {
    const { socket } = reader(adminToken);
    await connected(socket);
    const closed = ended(socket);
    await server.close();
    await closed;
    server = { url: server.url, close: async () => {} };
  });
});

describe("an isolated server's archive", () => {
  const text = "an archive";
  const archive = { archiveId: "execution-server-1-1", bytes: text.length, sha256: "ab".repeat(32) };
  const get = async (token: string) => {
    const answer = await fetch(`${server.url}/isolated/${archive.archiveId}`, {
      headers: { authorization: `Bearer ${token}` },
    });
    return { status: answer.status, text: await answer.text() };
  };

  it("can be downloaded by administrators, which is audited", async () => {
    const read = () => Readable.from([Buffer.from(text)]);
    recorded = recordingPort({ isolationArchive: async () => ({ ...archive, read }) });
    await server.close();
    server = await startAdministrationServer(options());
    expect(await get(adminToken)).toEqual({ status: 200, text });
    expect(recorded.audited).toMatchObject([{ action: "isolation.export", subject: archive.archiveId }]);
  });

  it("is refused to everyone else, without a lookup", async () => {
    for (const role of roles.filter((each) => !permissions["server.isolate"].includes(each as never)))
      expect((await get(await tokens.token(role))).status, role).toBe(403);
    expect((await get("no token")).status).toBe(401);
    expect(recorded.calls).toEqual([]);
  });
});
