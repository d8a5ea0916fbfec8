import { afterAll, beforeAll, expect, test } from "vitest";
import { usePostgres } from "../testing/postgres.test-support.ts";
import { startTimeoutMs } from "../testing/test-postgres.ts";
import { type AuthClient, AuthReader, createAuthClient } from "./index.ts";

const postgres = usePostgres();
let client: AuthClient;
let reader: AuthReader;

const now = new Date("2026-01-02T03:04:05.678Z");
const later = (seconds: number) => new Date(now.getTime() + seconds * 1000);

beforeAll(async () => {
  client = createAuthClient(await postgres.database("auth"));
  reader = new AuthReader(client);
}, startTimeoutMs);

afterAll(() => client.$disconnect(), startTimeoutMs);

async function logIn(id: string, fields: { role?: string; banned?: boolean; banExpires?: Date }): Promise<void> {
  await client.user.create({ data: { id, name: id, email: `${id}@example.org`, ...fields } });
  await client.session.create({
    data: { id: `session-${id}`, token: `token-${id}`, userId: id, expiresAt: later(300) },
  });
}

test("a session is valid until it expires or is deleted", async () => {
  await logIn("ada", { role: "admin,auditor" });
  expect(await reader.isSessionValid("session-ada", now)).toBe(true);
  expect(await reader.isSessionValid("session-ada", later(300))).toBe(false);
  expect(await reader.isSessionValid("guessed", now)).toBe(false);
  await client.session.delete({ where: { token: "token-ada" } });
  expect(await reader.isSessionValid("session-ada", now)).toBe(false);
});

test("a banned person has no session while the ban lasts", async () => {
  await logIn("ben", { banned: true });
  await logIn("eve", { banned: true, banExpires: later(60) });
  expect(await reader.isSessionValid("session-ben", now)).toBe(false);
  expect(await reader.isSessionValid("session-eve", now)).toBe(false);
  expect(await reader.isSessionValid("session-eve", later(61))).toBe(true);
});

test("a user's roles can be read without a session, and a banned user has none", async () => {
  expect(await reader.findRoles("ada@example.org", now)).toEqual(["admin", "auditor"]);
  expect(await reader.findRoles("ben@example.org", now)).toBeNull();
  expect(await reader.findRoles("nobody@example.org", now)).toBeNull();
});

test("public keys are read without the private ones, newest first", async () => {
  const key = { privateKey: "secret", alg: "EdDSA" };
  await client.jwks.create({ data: { ...key, id: "k1", publicKey: '{"kty":"OKP","x":"1"}', createdAt: now } });
  await client.jwks.create({ data: { ...key, id: "k2", publicKey: '{"kty":"OKP","x":"2"}', createdAt: later(1) } });
  expect(await reader.verificationKeys()).toEqual([
    { id: "k2", publicKey: '{"kty":"OKP","x":"2"}', algorithm: "EdDSA", expiresAt: null },
    { id: "k1", publicKey: '{"kty":"OKP","x":"1"}', algorithm: "EdDSA", expiresAt: null },
  ]);
});
