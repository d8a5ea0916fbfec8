import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type IncomingMessage, type Server } from "node:http";
import { request } from "node:https";
import type { AddressInfo, Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { afterAll, expect, test } from "vitest";
import { createCertificateAuthority } from "../../../adapters/certificates/certificate-authority.ts";
import { generateLinkKeyPair, parsePeerIdentity } from "../../../adapters/certificates/index.ts";
import { openRemoteListener } from "./remote-listener.ts";

const folder = mkdtempSync(join(tmpdir(), "redoubt-remote-"));
const authority = await createCertificateAuthority(folder, "test");
const keys = await generateLinkKeyPair();
const cert = await authority.issueHostCertificate(["127.0.0.1", "::1"], keys.publicKeyPem);

/** Answers with its name and the request that it got. */
async function backend(name: string): Promise<Server> {
  const server = createServer(({ url, headers }, response) => response.end(JSON.stringify({ name, url, headers })));
  server.on("upgrade", (_request, socket) => {
    socket.write("HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: echo\r\n\r\n");
    socket.pipe(socket);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return server;
}

const portOf = (server: Server): number => (server.address() as AddressInfo).port;
const [api, web, metrics] = [await backend("api"), await backend("console"), await backend("metrics")];
const listener = await openRemoteListener({
  listen: { host: "127.0.0.1", port: 0 },
  certificate: { key: keys.privateKeyPem, cert },
  ports: { administration: portOf(api), console: portOf(web), metrics: portOf(metrics) },
  consoleOrigin: () => "https://console.example",
  isValidToken: async (token) => token === "rat_valid",
});
afterAll(async () => {
  await listener.close();
  for (const server of [api, web, metrics]) server.close();
  rmSync(folder, { recursive: true });
});

const origin = `https://127.0.0.1:${listener.port}`;
const send = (path: string, headers: Record<string, string>) =>
  request(origin + path, { ca: authority.certificatePem, headers, agent: false }).end();

async function get(path: string, headers: Record<string, string> = {}) {
  const [answer] = (await once(send(path, headers), "response")) as [IncomingMessage];
  const body = await text(answer);
  return answer.statusCode === 200 ? JSON.parse(body) : { status: answer.statusCode };
}

test.each([
  ["/api/trpc/cluster.status?batch=1", "rat_any", { name: "api", url: "/trpc/cluster.status?batch=1" }],
  ["/isolated/a", "rat_any", { name: "api", url: "/isolated/a" }],
  ["/api/trpc/cluster.status", "the-local-token", { name: "console" }],
  ["/trpc/cluster.status", "the-local-token", { name: "console" }],
  ["/healthz", "", { name: "api" }],
  ["/metrics", "rat_valid", { name: "metrics" }],
  ["/metrics", "rat_wrong", { status: 401 }],
  ["/metrics", "", { status: 401 }],
])("%s with the token %j", async (path, token, expected) => {
  expect(await get(path, { authorization: `Bearer ${token}` })).toMatchObject(expected);
});

test("no connection to a target is kept, because the target might close it as it is reused", async () => {
  expect((await get("/login")).headers.connection).toBe("close");
});

test("the console learns the peer's address, and a foreign origin stays foreign", async () => {
  const own = await get("/login", { origin, "x-forwarded-for": "192.0.2.1", "x-forwarded-proto": "http" });
  expect(own.headers).toMatchObject({
    origin: "https://console.example",
    "x-forwarded-for": "192.0.2.1, 127.0.0.1",
    "x-forwarded-proto": "https",
  });
  expect((await get("/login", { origin: "https://other.example" })).headers.origin).toBe("https://other.example");
});

test("the live feed's socket is passed through", async () => {
  const upgrade = send("/live?EIO=4", { connection: "upgrade", upgrade: "echo" });
  const [, socket] = (await once(upgrade, "upgrade")) as [unknown, Socket];
  socket.write("ping");
  expect(String(await once(socket, "data"))).toBe("ping");
  socket.destroy();
});

test("the port's certificate is no identity on the cluster's links", () => {
  expect(parsePeerIdentity(new X509Certificate(cert), "test").ok).toBe(false);
});

test("the API answers while the console is down", async () => {
  web.close();
  web.closeAllConnections();
  expect(await get("/login")).toEqual({ status: 502 });
  expect(await get("/api/trpc/x", { authorization: "Bearer rat_any" })).toMatchObject({ name: "api" });
});
