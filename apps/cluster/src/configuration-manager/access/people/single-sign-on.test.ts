import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { startIdentityProvider } from "../../../../../../tooling/test/identity-provider.mjs";
import { SingleSignOnProvider } from "./single-sign-on.ts";

const folder = mkdtempSync(join(tmpdir(), "redoubt-sign-on-"));
const file = join(folder, "single-sign-on.json");
const signOn = new SingleSignOnProvider({ secretsFolder: folder, console: { url: "https://console.example.org" } });
let issuer: string;
let described: object;

/** A provider with one client that responds according to RFC 6749. */
const provider = createServer((request, response) => {
  if (request.url === "/.well-known/openid-configuration") return response.end(JSON.stringify(described));
  if (request.url !== "/token") return response.writeHead(404).end();
  const isKnown = request.headers.authorization === `Basic ${Buffer.from("redoubt:right").toString("base64")}`;
  response.writeHead(isKnown ? 400 : 401).end(JSON.stringify({ error: isKnown ? "invalid_grant" : "invalid_client" }));
});

beforeAll(async () => {
  provider.listen(0, "127.0.0.1");
  await once(provider, "listening");
  issuer = `http://127.0.0.1:${(provider.address() as AddressInfo).port}`;
});

beforeEach(() => {
  signOn.set(null);
  described = {
    issuer,
    authorization_endpoint: `${issuer}/auth`,
    token_endpoint: `${issuer}/token`,
    jwks_uri: `${issuer}/jwks`,
  };
});

afterAll(() => {
  provider.closeAllConnections();
  provider.close();
  rmSync(folder, { recursive: true });
});

test("settings are readable only by their owner; the secret is never shown, and is kept for the same issuer", () => {
  const callback = "https://console.example.org/api/auth/single-sign-on/callback";
  expect(signOn.show()).toEqual({ callback, provider: null, problem: null });
  signOn.set({ issuer, clientId: "redoubt", secret: "right", claim: "groups", roles: { staff: "viewer" } });
  const shown = { issuer, clientId: "redoubt2", claim: null, roles: {}, trustsAddresses: false };
  expect(signOn.set({ issuer, clientId: "redoubt2" })).toEqual({ callback, provider: shown, problem: null });
  expect(JSON.parse(readFileSync(file, "utf8"))).toEqual({ issuer, clientId: "redoubt2", secret: "right" });
  expect(statSync(file).mode & 0o777).toBe(0o600);
  expect(signOn.set({ issuer, clientId: "redoubt2", trustsAddresses: true }).provider).toMatchObject({
    trustsAddresses: true,
  });
  const elsewhere = () => signOn.set({ issuer: "https://other.example.org", clientId: "redoubt" });
  expect(elsewhere).toThrow(expect.objectContaining({ field: "secret" }));
  writeFileSync(file, '{ "issuer": "ftp://x", "clientId": "redoubt", "secret": "right" }');
  expect(signOn.show().problem).toContain("issuer: expected a URL that starts with https://");
});

test("a test names the field that the provider rejects", async () => {
  const given = { issuer, clientId: "redoubt", secret: "right" };
  expect(await signOn.test(given)).toEqual({ sentence: `${issuer} accepts this client ID and secret.` });
  await expect(signOn.test({ ...given, secret: "wrong" })).rejects.toMatchObject({ field: "secret" });
  await expect(signOn.test({ ...given, issuer: `${issuer}/nowhere` })).rejects.toMatchObject({
    field: "issuer",
    message: "no OpenID provider was found there (status 404)",
  });
  described = { ...described, issuer: "https://other.example.org" };
  await expect(signOn.test(given)).rejects.toMatchObject({
    field: "issuer",
    message: "the provider there calls itself https://other.example.org",
  });
  described = { ...described, issuer, token_endpoint: issuer.replace("http:", "https:") };
  await expect(signOn.test(given)).rejects.toThrow("expected http://");
  described = { hello: "world" };
  await expect(signOn.test(given)).rejects.toMatchObject({ field: "issuer" });
});

test.each(["client_secret_basic", "client_secret_post"] as const)(
  "a test passes at a provider that supports only %s, and only with the right secret",
  async (method) => {
    const { issuer: real, client, stop } = await startIdentityProvider(signOn.show().callback, {}, method);
    await expect(signOn.test({ issuer: real, ...client })).resolves.toBeDefined();
    await expect(signOn.test({ issuer: real, ...client, secret: "wrong" })).rejects.toMatchObject({ field: "secret" });
    stop();
  },
);
