/** Console users, from an invitation on the command line to a disabled account. Each step sends what a browser would send. */
import { strict as assert } from "node:assert";
import { Browser } from "../support/cookie-browser.mjs";
import { oneTimeCode } from "../support/one-time-code.mjs";
import { check } from "../cluster/harness.mjs";
import { redoubt, redoubtJson } from "../cluster/place.mjs";

const EMAIL = "olga@example.org";
const PASSWORD = "a long enough password";

/**
 * @param {import("../cluster/place.mjs").Place} place
 */
export function checkPeople(place) {
  const url = () => `http://127.0.0.1:${place.portBase + 1}`;
  const browser = new Browser(url);
  const people = async (/** @type {string[]} */ ...args) => (await redoubtJson(place, ["people", ...args])).value;
  const logIn = () => browser.ask("auth/sign-in/email", { email: EMAIL, password: PASSWORD });
  const whoAmI = () => browser.ask("trpc/cluster.whoAmI");

  const invited = check("an invitation link works once and grants its role", async () => {
    const { link } = await people("invite", EMAIL, "--role", "operator", "--valid", "1h");
    assert.ok(link.startsWith(`${url()}/join#`), link);
    const choice = { token: new URL(link).hash.slice(1), newPassword: PASSWORD };
    assert.equal((await browser.ask("auth/reset-password", choice)).status, 200);
    assert.equal((await browser.ask("auth/reset-password", choice)).status, 400, "the link a second time");
    assert.equal((await logIn()).status, 200);
    assert.equal((await whoAmI()).json.result.data.json.role, "operator");
  });
  check("a second factor is required until it is reset", [invited], async () => {
    const { json: offer } = await browser.ask("auth/two-factor/enable", { password: PASSWORD });
    const code = () => ({ code: oneTimeCode(new URL(offer.totpURI).searchParams.get("secret") ?? "") });
    assert.equal((await browser.ask("auth/two-factor/verify-totp", code())).status, 200);
    await people("log-out", EMAIL);
    assert.equal((await whoAmI()).status, 401, "after the end of all sessions");
    assert.equal((await logIn()).json.twoFactorRedirect, true);
    assert.equal((await whoAmI()).status, 401, "with the password alone");
    assert.equal((await browser.ask("auth/two-factor/verify-totp", code())).status, 200);
    assert.equal((await whoAmI()).status, 200);
    await people("log-out", EMAIL);
    await people("reset-second-factor", EMAIL);
    await logIn();
    assert.equal((await whoAmI()).status, 200, "with the password alone, after the reset");
  });
  check("a disabled user is logged out at once, and the last administrator cannot be disabled", [invited], async () => {
    await people("disable", EMAIL);
    assert.equal((await whoAmI()).status, 401);
    assert.notEqual((await logIn()).status, 200);
    const all = await people("list");
    assert.equal(all.find((/** @type {{ email: string }} */ each) => each.email === EMAIL).state, "disabled");
    const { email } = all.find((/** @type {{ role: string }} */ each) => each.role === "admin");
    assert.equal((await redoubt(["people", "disable", email, "--data", place.data], 60_000)).code, 1);
  });
}
