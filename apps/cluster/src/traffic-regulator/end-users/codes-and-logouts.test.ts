import { type CodeClaim, writeCode } from "@redoubt/application/internal";
import { beforeEach, expect, test, vi } from "vitest";
import { Site } from "./gate.test-support.ts";
import { codeSigner, deriveUserKeys } from "./user-keys.ts";

const delay = vi.fn(async (_ms: number) => undefined);

const ANN = { name: "ann", password: "correct horse" };
const NONCE = "0123456789abcdef";

let site: Site;
let token: string;
beforeEach(async () => {
  site = new Site({ pause: delay });
  token = (await site.call("register", ANN)).body.token as string;
});

const codeOf = (claim: Partial<CodeClaim> = {}, key = "the key of this test"): string =>
  writeCode(
    { purpose: "reset", user: "ann", nonce: NONCE, expiresAt: site.now + 1, ...claim },
    codeSigner(deriveUserKeys(key)),
  );
const reset = (code: string, address = "192.0.2.1") =>
  site.call("reset", { code, password: "battery staple" }, { address });
const statusesOf = (...tokens: (string | undefined)[]) =>
  Promise.all(tokens.map(async (each) => (await site.as(each)).status));

test("a reset runs as the code's user, shows the core no signature, and revokes earlier tokens", async () => {
  await site.as(token);
  const { body } = await reset(` ${codeOf()}\n`);
  expect(site.admitted.at(-1)).toMatchObject({
    endUser: { id: "ann" },
    inputText: expect.stringContaining(`"${NONCE}"`),
  });
  expect(JSON.stringify(site.admitted)).not.toContain(codeOf().slice(-32));
  expect(await statusesOf(token, body.token)).toEqual([401, 200]);
});

test("a forged, altered, expired or misused code never reaches the core", async () => {
  const codes = [
    codeOf({}, "another key"),
    codeOf().replace("ann", "bob"),
    codeOf({ expiresAt: site.now }),
    codeOf({ purpose: "verification" }),
    NONCE,
    "",
  ];
  for (const code of codes) expect((await reset(code)).body).toMatchObject({ status: 400, title: "Invalid code" });
  expect(site.admitted).toHaveLength(1);
});

test("guessing slows the guesser's address and not the account", async () => {
  for (let count = 0; count < 20; count++) await reset(codeOf({}, `guess ${count}`), "192.0.2.66");
  expect([(await reset(codeOf(), "192.0.2.66")).status, (await reset(codeOf())).status]).toEqual([429, 200]);
});

test("a request for a reset code gets an empty reply, at a time that does not show its work", async () => {
  const clock = vi.spyOn(performance, "now").mockReturnValueOnce(1_000).mockReturnValueOnce(1_620);
  const { bodyText } = await site.call("forgot", { name: "ann" });
  clock.mockRestore();
  expect([bodyText, delay.mock.lastCall]).toEqual(["{}", [380]]);
});

test("a logout revokes its own token, and one everywhere revokes all, but not the password", async () => {
  const logIn = async () => (await site.call("login", ANN)).body.token;
  const [second, third] = [await logIn(), await logIn()];
  expect((await site.as(token, "logout")).status).toBe(200);
  expect(await statusesOf(token, second)).toEqual([401, 200]);
  expect((await site.as(second, "$logout", { fingerprint: NONCE })).status).toBe(404);
  await site.as(second, "logout-everywhere");
  expect(await statusesOf(second, third, await logIn())).toEqual([401, 401, 200]);
});

test("disabling an account refuses its cached token and its password at once", async () => {
  expect(await statusesOf(token)).toEqual([200]);
  expect((await site.call("disable", { name: "ann" })).body).toEqual({ name: "ann" });
  expect(await site.as(token)).toMatchObject({ status: 401, body: { detail: "The account has been disabled." } });
  expect((await site.call("login", ANN)).status).toBe(422);
});

test("a code does not reopen a disabled account, even under a bundle that would take it", async () => {
  await site.call("disable", { name: "ann" });
  expect((await reset(codeOf())).body).toMatchObject({ status: 400, title: "Invalid code" });
  expect(site.verifiers.get("ann")).toMatch(/^disabled:/);
});
