import { scrypt, scryptSync } from "node:crypto";
import { describe, expect, test, vi } from "vitest";
import { Site } from "./gate.test-support.ts";
import { Tokens } from "./tokens.ts";
import { deriveUserKeys, keyedDigest } from "./user-keys.ts";

vi.mock("node:crypto", async (load) => {
  const crypto = await load<typeof import("node:crypto")>();
  return { ...crypto, scrypt: vi.fn(crypto.scrypt) };
});

const ANN = { name: "ann", password: "correct horse" };
const WRONG = { ...ANN, password: "wrong battery" };

async function withAnn(): Promise<{ site: Site; token: string }> {
  const site = new Site();
  return { site, token: (await site.call("register", ANN)).body.token as string };
}

describe("accounts", () => {
  test("registration and login give tokens; the core gets no password or token, and the client no verifier", async () => {
    const site = new Site();
    const registered = await site.call("register", { ...ANN, repeated: ANN.password });
    const loggedIn = await site.call("login", ANN, { authorization: "Token expired.long.ago" });
    for (const { body } of [registered, loggedIn]) {
      expect(Object.keys(body).sort()).toEqual(["name", "token"]);
      expect((await site.as(body.token)).body).toEqual({ name: "ann", token: body.token });
      expect(JSON.stringify(site.admitted)).not.toContain(body.token);
    }
    expect(site.admitted.at(-1)?.endUser).toEqual({ id: "ann" });
    expect(JSON.stringify(site.admitted)).not.toContain(ANN.password);
    expect(site.admitted[1]?.inputText).toBe('{"name":"ann","password":"(omitted)"}');
    expect((await site.lookUp()).body).toEqual({ body: { name: "ann" } });
    expect((await site.as(registered.body.token, "$session")).status).toBe(404);
  });

  test("a wrong password, an unknown user and a user without a password get the same answer", async () => {
    const { site } = await withAnn();
    site.verifiers.set("eve", null);
    const wrong = await site.call("login", WRONG);
    expect(wrong.status).toBe(422);
    for (const name of ["nobody", "eve"]) expect(await site.call("login", { ...ANN, name })).toEqual(wrong);
  });

  test("a stolen verifier is no password, and another cluster's key accepts neither verifier nor token", async () => {
    const { site, token } = await withAnn();
    expect((await site.call("login", { ...ANN, password: site.verifiers.get("ann") })).status).toBe(422);
    const other = new Site({ readKeys: () => deriveUserKeys("another key") });
    other.verifiers.set("ann", site.verifiers.get("ann"));
    expect([(await other.call("login", ANN)).status, (await other.as(token)).status]).toEqual([422, 401]);
    expect(other.errors).toEqual([expect.stringContaining("another user key")]);
  });

  test("a password change revokes earlier tokens at once, and an update without one does not", async () => {
    const { site, token } = await withAnn();
    expect((await site.as(token, "update")).body.token).toBe(token);
    const changed = await site.as(token, "update", { password: WRONG.password });
    expect((await site.as(token)).body.detail).toContain("revoked");
    expect((await site.as(changed.body.token)).status).toBe(200);
    expect([(await site.call("login", ANN)).status, (await site.call("login", WRONG)).status]).toEqual([422, 200]);
  });

  test("a change whose reply was not seen revokes them within 30 seconds", async () => {
    const { site, token } = await withAnn();
    await Promise.all([site.as(token), site.as(token)]);
    expect(site.admitted.filter(({ operation }) => operation === "$session")).toHaveLength(1);
    site.verifiers.set("ann", "another verifier");
    site.now += 30_000;
    expect((await site.as(token)).status).toBe(401);
  });

  test("expired, altered and unsigned tokens get 401, also where anonymous callers are allowed", async () => {
    const { site, token } = await withAnn();
    const [header, payload = "", signature] = token.split(".");
    const encode = (value: unknown): string => Buffer.from(JSON.stringify(value)).toString("base64url");
    const claims = JSON.parse(Buffer.from(payload, "base64url").toString());
    const forged = [
      `${header}.${encode({ ...claims, sub: "bob" })}.${signature}`,
      `${encode({ alg: "none" })}.${payload}.`,
    ];
    for (const each of [...forged, "x", "a.b.c"]) expect((await site.as(each, "pay", { cards: [] })).status).toBe(401);
    expect((await site.call("me", {}, { authorization: `bearer ${token}` })).status).toBe(200);
    expect((await site.call("me", {}, { authorization: `Basic ${token}` })).status).toBe(401);
    site.now += 3600_000;
    expect((await site.as(token)).body.detail).toBe("The token has expired.");
  });

  test("without its key the regulator answers 503 and passes nothing on", async () => {
    const site = new Site({
      readKeys: () => {
        throw new Error("ENOENT");
      },
    });
    expect((await site.call("register", ANN)).status).toBe(503);
    expect([site.admitted, site.errors]).toEqual([[], ["cannot read the user key"]]);
  });
});

describe("secrets", () => {
  test("a retry is sealed to the same input and key; another request gets another salt", async () => {
    const site = new Site();
    for (const key of ["k", "k", "other"]) await site.call("register", ANN, { key });
    const [first, retry, other] = site.admitted.map(({ key, inputText }) => [key, inputText]);
    expect(retry).toEqual(first);
    expect(other?.[1]).not.toBe(first?.[1]);
  });

  test("other secrets become keyed digests that can be compared", async () => {
    const site = new Site();
    await site.call("pay", { cards: [{ pin: "one" }, { pin: "two" }, { pin: "one" }] });
    const pins = JSON.parse(site.admitted[0]?.inputText ?? "").cards.map(({ pin }: { pin: string }) => pin);
    expect(pins.join()).toMatch(/^([0-9a-f]{64}),(?!\1)[0-9a-f]{64},\1$/);
  });

  test("an invalid input is refused without its value or length", async () => {
    const site = new Site();
    const replies = [await site.call("register", { ...ANN, password: 918_273 })];
    replies.push(await site.call("register", { ...ANN, password: "zq" }));
    expect(replies.map(({ body }) => body.detail)).toEqual([
      "/password: expected string, got integer",
      "/password: expected text of at least 8 characters, got text",
    ]);
    expect(JSON.stringify(site.admitted)).not.toMatch(/918273|zq/);
  });

  test("anonymous callers do not share idempotency keys, and a guessable one is refused", async () => {
    const site = new Site();
    for (const pin of ["1", "2"]) await site.call("pay", { cards: [{ pin }] }, { key: "0123456789abcdef" });
    expect(site.admitted[0]?.key).not.toBe(site.admitted[1]?.key);
    expect((await site.call("pay", { cards: [] }, { key: "1" })).body.detail).toContain("at least 16");
  });
});

describe("guessing", () => {
  test.each(["ann", "nobody"])("the password of %s is limited to ten failures from an address", async (name) => {
    const { site } = await withAnn();
    const statuses: number[] = [];
    for (let remember = 0; remember < 11; remember++)
      statuses.push((await site.call("login", { ...WRONG, name, remember })).status);
    expect(statuses).toEqual([...Array(10).fill(422), 429]);
    expect((await site.call("login", { ...ANN, name })).headers["retry-after"]).toBe("60");
    site.now += 60_000;
    expect((await site.call("login", { ...WRONG, name })).status).toBe(422);
  });

  test("from many addresses gets one guess each, and the owner still logs in", async () => {
    const { site } = await withAnn();
    for (let host = 0; host < 60; host++) await site.call("login", WRONG, { address: `203.0.113.${host}` });
    expect((await site.call("login", WRONG, { address: "203.0.113.59" })).status).toBe(429);
    expect((await site.call("login", ANN)).status).toBe(200);
  });

  test("a flood from one address is bounded, and another address is served before most of it", async () => {
    const site = new Site();
    const finished: string[] = [];
    const register = async (name: string, address: string): Promise<number> => {
      const { status } = await site.call("register", { ...ANN, name }, { address });
      if (status === 200) finished.push(name);
      return status;
    };
    const flood = Array.from({ length: 234 }, (_, count) => register(`m${count}`, "203.0.113.1"));
    expect(await register("ann", "192.0.2.1")).toBe(200);
    expect((await Promise.all(flood)).filter((status) => status === 429)).toHaveLength(34);
    expect(finished.indexOf("ann")).toBeLessThan(33);
  });
});

describe("a verifier of an earlier release", () => {
  const keys = deriveUserKeys("the key of this test");
  const salt = Buffer.alloc(16, 7);
  const hash = scryptSync(keyedDigest(keys.passwords, ANN.password), salt, 32, { N: 16, r: 8, p: 1 });
  const weak = ["scrypt", 4, keys.id, salt.toString("base64url"), hash.toString("base64url")].join("$");

  test("is replaced at the first right login, and earlier tokens stay valid until the password changes", async () => {
    const site = new Site();
    site.verifiers.set("ann", weak);
    const tokens = new Tokens({ keys: () => keys, issuers: [], now: () => site.now, onIssuerFailure() {} });
    const earlier = await tokens.issue("ann", keyedDigest(keys.fingerprints, weak).toString("base64url", 0, 12), 3600);
    await site.call("login", WRONG);
    expect(site.verifiers.get("ann")).toBe(weak);
    const logins = [await site.call("login", ANN), await site.call("login", ANN)];
    expect(site.verifiers.get("ann")).toMatch(/^scrypt\$4p3\$/);
    expect(site.admitted.filter(({ operation }) => operation === "$rehash")).toHaveLength(1);
    for (const token of [earlier, ...logins.map(({ body }) => body.token)])
      expect((await site.as(token)).status).toBe(200);
    expect((await site.as(earlier, "$rehash", { previous: weak, verifier: weak })).status).toBe(404);
    await site.as(earlier, "update", { password: ANN.password });
    expect((await site.as(earlier)).status).toBe(401);
  });

  test("takes as much work to refuse as a new one and as an unknown user", async () => {
    const { site } = await withAnn();
    site.verifiers.set("old", weak);
    for (const name of ["ann", "old", "nobody"]) {
      vi.mocked(scrypt).mockClear();
      expect((await site.call("login", { ...WRONG, name })).status).toBe(422);
      const work = vi.mocked(scrypt).mock.calls.reduce((sum, [, , , { N = 0, p = 0 }]) => sum + N * p, 0);
      expect([name, work]).toEqual([name, 16 * 3]);
    }
  });
});
