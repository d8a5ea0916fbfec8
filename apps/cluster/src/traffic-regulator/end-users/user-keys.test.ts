import { rmSync } from "node:fs";
import { join } from "node:path";
import { writeCode } from "@redoubt/application/internal";
import { beforeEach, expect, test } from "vitest";
import { replaceFile } from "../../adapters/disk/replace-file.ts";
import { useScratch } from "../../adapters/testing/scratch.test-support.ts";
import { waitUntil } from "../../adapters/testing/wait.ts";
import { Site } from "./gate.test-support.ts";
import {
  codeSigner,
  deriveUserKeys,
  followUserKeys,
  parseUserKeys,
  rotatedUserKeys,
  withNewTokenSecret,
} from "./user-keys.ts";

const ANN = { name: "ann", password: "correct horse" };
const [FIRST, SECOND, THIRD] = ["a", "b", "c"].map((letter) => letter.repeat(43)) as [string, string, string];
const once = rotatedUserKeys(`${FIRST}\n`, SECOND);
const twice = rotatedUserKeys(once.after, THIRD);

const scratch = useScratch();
const file = (): string => join(scratch.path, "user-key");
const install = (text: string): void => replaceFile(file(), text);
let site: Site;
let token: string | undefined;

beforeEach(async () => {
  install(FIRST);
  site = new Site({ readKeys: followUserKeys(file()) });
  token = (await site.call("register", ANN)).body.token;
});

test("a running regulator refuses old tokens, even cached ones, once the new key is in use", async () => {
  install(once.meanwhile);
  expect((await site.as(token)).status).toBe(200);
  install(once.after);
  expect((await site.as(token)).status).toBe(401);
});

test("a password outlasts two rotations, and its verifier gets the newest key without revoking the new token", async () => {
  install(twice.after);
  expect((await site.call("login", { ...ANN, password: "wrong horse" })).status).toBe(422);
  const { status, body } = await site.call("login", ANN);
  await waitUntil(() => String(site.verifiers.get("ann")).includes(deriveUserKeys(THIRD).id), "the new verifier");
  site.now += 60_000;
  expect([status, (await site.as(body.token)).status, (await site.call("login", ANN)).status]).toEqual([200, 200, 200]);
  expect(site.errors).toEqual([]);
});

test("a regulator that is one step behind checks the verifiers of one that is ahead", async () => {
  install(once.after);
  await site.call("register", { ...ANN, name: "bob" });
  const behind = new Site({ readKeys: () => parseUserKeys(once.meanwhile) });
  behind.verifiers.set("bob", site.verifiers.get("bob"));
  expect((await behind.call("login", { ...ANN, name: "bob" })).status).toBe(200);
});

test("digests and the idempotency keys of anonymous callers stay the same", async () => {
  const pay = async () => {
    await site.call("pay", { cards: [{ pin: "1234" }] }, { key: "0123456789abcdef" });
    const { key, inputText } = site.admitted.at(-1) ?? {};
    return { key, inputText };
  };
  const before = await pay();
  install(twice.after);
  expect(await pay()).toEqual(before);
});

test("only codes of the new key are accepted, and the file keeps nothing that signs with the old one", async () => {
  install(once.after);
  const claim = { purpose: "reset", user: "ann", nonce: "0123456789abcdef", expiresAt: site.now + 1 } as const;
  const reset = async (secret: string): Promise<number> => {
    const code = writeCode(claim, codeSigner(deriveUserKeys(secret)));
    return (await site.call("reset", { code, password: "battery staple" })).status;
  };
  expect([await reset(FIRST), await reset(SECOND)]).toEqual([400, 200]);
  const { tokens, codes } = deriveUserKeys(FIRST);
  for (const old of [FIRST, tokens.toString("hex"), codes.toString("hex")]) expect(once.after).not.toContain(old);
});

test("a running regulator ignores a file that is older, foreign, damaged or missing", async () => {
  install(once.after);
  const { body } = await site.call("login", ANN);
  for (const text of [FIRST, once.meanwhile, THIRD, once.after.slice(0, 80), undefined]) {
    if (text === undefined) rmSync(file());
    else install(text);
    expect([(await site.as(token)).status, (await site.as(body.token)).status]).toEqual([401, 200]);
  }
});

test.each([FIRST, once.after])(
  "a restore replaces only the keys of tokens and codes, until the next rotation",
  (text) => {
    const restored = withNewTokenSecret(text, THIRD);
    const { tokens, codes } = deriveUserKeys(THIRD);
    expect(parseUserKeys(restored)).toEqual({ ...parseUserKeys(text), tokens, codes });
    const { meanwhile, after } = rotatedUserKeys(restored, "d".repeat(43));
    expect(parseUserKeys(meanwhile).tokens).toEqual(tokens);
    expect(parseUserKeys(after).tokens).toEqual(deriveUserKeys("d".repeat(43)).tokens);
  },
);
