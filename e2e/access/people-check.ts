/** Console users, from an invitation on the command line to a disabled account. Each step sends what a browser would send. */
import { strict as assert } from "node:assert";
import { expect } from "vitest";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { check } from "../harness/suite.ts";
import { Browser } from "../support/cookie-browser.ts";
import { oneTimeCode } from "../support/one-time-code.ts";

const EMAIL = "olga@example.org";
const PASSWORD = "a long enough password";

export function checkPeople(cluster: LocalCluster) {
  const url = () => `http://127.0.0.1:${cluster.portBase + 1}`;
  const browser = new Browser(url);
  const people = (...args: string[]) => cluster.redoubt("user", ...args);
  const logIn = () => browser.ask("auth/sign-in/email", { email: EMAIL, password: PASSWORD });
  const whoAmI = () => browser.ask("trpc/cluster.whoAmI");

  const invited = check("an invitation link works once and grants its role", async () => {
    const { link } = await people("invite", EMAIL, "--role", "operator", "--valid-for", "1h");
    assert.ok(link.startsWith(`${url()}/join#`), link);
    const choice = { token: new URL(link).hash.slice(1), newPassword: PASSWORD };
    expect((await browser.ask("auth/reset-password", choice)).status).toBe(200);
    expect((await browser.ask("auth/reset-password", choice)).status, "the link a second time").toBe(400);
    expect((await logIn()).status).toBe(200);
    expect((await whoAmI()).json.result.data.json.role).toBe("operator");
  });
  check("a second factor is required until it is reset", [invited], async () => {
    const { json: offer } = await browser.ask("auth/two-factor/enable", { password: PASSWORD });
    const code = (atMs?: number) => ({
      code: oneTimeCode(new URL(offer.totpURI).searchParams.get("secret") ?? "", atMs),
    });
    const first = code();
    expect((await browser.ask("auth/two-factor/verify-totp", first)).status).toBe(200);
    await people("log-out", EMAIL);
    expect((await whoAmI()).status, "after the end of all sessions").toBe(401);
    expect((await logIn()).json.twoFactorRedirect).toBe(true);
    expect((await whoAmI()).status, "with the password alone").toBe(401);
    expect((await browser.ask("auth/two-factor/verify-totp", first)).status, "a used code").toBe(401);
    expect((await browser.ask("auth/two-factor/verify-totp", code(Date.now() + 30_000))).status).toBe(200);
    expect((await whoAmI()).status).toBe(200);
    await people("log-out", EMAIL);
    await people("reset-second-factor", EMAIL);
    await logIn();
    expect((await whoAmI()).status, "with the password alone, after the reset").toBe(200);
  });
  check("a disabled user is logged out at once, and the last administrator cannot be disabled", [invited], async () => {
    await people("disable", EMAIL);
    expect((await whoAmI()).status).toBe(401);
    expect((await logIn()).status).not.toBe(200);
    const all = await people("list");
    expect(all.find((each: { email: string }) => each.email === EMAIL).state).toBe("disabled");
    const { email } = all.find((each: { role: string }) => each.role === "admin");
    expect((await cluster.command(["user", "disable", email])).code).toBe(1);
  });
}
