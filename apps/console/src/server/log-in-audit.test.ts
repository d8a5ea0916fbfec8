import { base32 } from "@better-auth/utils/base32";
import { createOTP } from "@better-auth/utils/otp";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { type LogInService, logInService, origin, password } from "./log-in.test-support.ts";
import { type LogInRecords, logInAudit, recordStopped } from "./log-in-audit.ts";

const email = "ada@example.org";
let told: string[];

const records: LogInRecords = {
  add: async ({ person, action, address, sentence }) => void told.push(`${action} ${person} ${address}: ${sentence}`),
  refuse: async ({ address, sentence }) => void told.push(`login.refuse ${address}: ${sentence}`),
};

let browser: LogInService["browser"];

beforeEach(async () => {
  ({ browser } = await logInService(email, logInAudit(records)));
  told = [];
});
afterEach(() => void vi.useRealTimers());

test("a log-in, its end, and refusals with their cause are recorded, and nothing that was typed", async () => {
  const call = browser();
  await call("/sign-in/email", { email, password: "hunter2-hunter2" });
  await call("/sign-in/email", { email: "hunter2@example.org", password });
  await call("/sign-in/email", { email: "hunter2", password });
  await call("/sign-in/email", { email: "ADA@example.org", password });
  await call("/sign-out", {});
  expect(told).toEqual([
    "login.refuse 10.0.0.1: wrong password for ada@example.org",
    "login.refuse 10.0.0.1: nobody has that e-mail address",
    "login.refuse 10.0.0.1: that is no e-mail address",
    "login.accept ada@example.org 10.0.0.1: by password",
    "login.end ada@example.org 10.0.0.1: logged out",
  ]);
});

test("a second factor is recorded when it is set up, asked for and removed; the password alone is no log-in", async () => {
  const call = browser();
  await call("/sign-in/email", { email, password });
  const { totpURI, backupCodes } = await call("/two-factor/enable", { password });
  const key = base32.decode(new URL(totpURI).searchParams.get("secret") ?? "");
  const code = () => createOTP(new TextDecoder().decode(key)).totp();
  await call("/two-factor/verify-totp", { code: await code() });
  await call("/sign-out", {});
  const other = browser();
  await other("/sign-in/email", { email, password });
  await other("/two-factor/verify-totp", { code: "000000" });
  await other("/two-factor/verify-backup-code", { code: backupCodes[0] });
  vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + 30_000 });
  await call("/sign-in/email", { email, password });
  await call("/two-factor/verify-totp", { code: await code() });
  await call("/revoke-other-sessions", {});
  await call("/two-factor/disable", { password });
  const who = "ada@example.org 10.0.0.1:";
  expect(told).toEqual([
    `login.accept ${who} by password`,
    `login.addFactor ${who} set up an authenticator app`,
    `login.end ${who} logged out`,
    "login.refuse 10.0.0.1: right password and wrong code for ada@example.org",
    `login.accept ${who} by password and recovery code`,
    `login.accept ${who} by password and code`,
    `login.end ${who} ended their other sessions`,
    `login.removeFactor ${who} removed the authenticator app`,
  ]);
});

test("rate-limited calls are recorded, for the login endpoints only", async () => {
  const stopped = new Response(null, { status: 429 });
  const request = (path: string) =>
    new Request(`${origin}/api/auth${path}`, { headers: { "x-forwarded-for": "10.0.0.1" } });
  await recordStopped(records, request("/sign-in/email"), stopped);
  await recordStopped(records, request("/get-session"), stopped);
  await recordStopped(records, request("/sign-in/email"), new Response());
  expect(told).toEqual(["login.refuse 10.0.0.1: too many attempts"]);
});
