/** Console users whom an earlier release stores, with its version of the login library. */
import { expect } from "vitest";
import type { Cluster } from "../harness/cluster.ts";
import { Browser } from "../support/cookie-browser.ts";
import { oneTimeCode } from "../support/one-time-code.ts";

const PASSWORD = "a long enough password";
const [OLGA, IVAN] = ["olga@example.org", "ivan@example.org"];

const roleIn = async (browser: Browser): Promise<string | undefined> =>
  (await browser.ask("trpc/cluster.whoAmI")).json?.result?.data.json.role;

/** Olga has a second factor and a session, and Ivan an open invitation. Returns the checks for after the upgrade. */
export async function makeConsoleUsers(old: Cluster) {
  const open = () => new Browser(() => old.access.url);
  const invite = async (email: string) => {
    const { link } = await old.redoubt("people", "invite", email, "--role", "operator");
    return { token: new URL(link).hash.slice(1), newPassword: PASSWORD };
  };
  const logIn = async (email: string, secondFactor?: { path: string; code: string }) => {
    const browser = open();
    expect((await browser.ask("auth/sign-in/email", { email, password: PASSWORD })).status, email).toBe(200);
    if (secondFactor) {
      expect(await roleIn(browser), "with the password alone").toBeUndefined();
      await browser.ask(`auth/two-factor/${secondFactor.path}`, { code: secondFactor.code });
    }
    expect(await roleIn(browser), `${email} ${secondFactor?.path ?? ""}`).toBe("operator");
    return browser;
  };

  await open().ask("auth/reset-password", await invite(OLGA));
  const session = await logIn(OLGA);
  const { json: offer } = await session.ask("auth/two-factor/enable", { password: PASSWORD });
  const code = (atMs?: number) => oneTimeCode(new URL(offer.totpURI).searchParams.get("secret") ?? "", atMs);
  expect((await session.ask("auth/two-factor/verify-totp", { code: code() })).status).toBe(200);
  const invitation = await invite(IVAN);

  return {
    /** A restore ends every session and link, because it cannot know which were revoked after the backup. */
    async check(isRestored: boolean): Promise<void> {
      expect(await roleIn(session)).toBe(isRestored ? undefined : "operator");
      // The next code, because a code may work only once.
      await logIn(OLGA, { path: "verify-totp", code: code(Date.now() + 30_000) });
      await logIn(OLGA, { path: "verify-backup-code", code: offer.backupCodes[0] });
      const { status } = await open().ask("auth/reset-password", invitation);
      expect(status, "the invitation").toBe(isRestored ? 400 : 200);
      if (!isRestored) await logIn(IVAN);
    },
  };
}
