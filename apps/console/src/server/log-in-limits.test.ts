import { base32 } from "@better-auth/utils/base32";
import { createOTP } from "@better-auth/utils/otp";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { authSentence } from "../live/auth-client.ts";
import { type LogInService, logInService, password } from "./log-in.test-support.ts";

const HOUR_MS = 3_600_000;
let accounts = 0;
let email: string;
let service: LogInService;

beforeEach(async () => {
  vi.useFakeTimers({ toFake: ["Date"], now: Date.UTC(2027, 0, 1) });
  email = `user-${++accounts}@example.org`;
  service = await logInService(email);
});
afterEach(() => void vi.useRealTimers());

async function loggedIn(more: object = {}) {
  const call = service.browser();
  await call("/sign-in/email", { email, password, ...more });
  return call;
}

async function setUpApp(call: Awaited<ReturnType<typeof loggedIn>>) {
  const { totpURI } = await call("/two-factor/enable", { password });
  const key = new TextDecoder().decode(base32.decode(new URL(totpURI).searchParams.get("secret") ?? ""));
  const code = async () => ({ code: await createOTP(key).totp() });
  await call("/two-factor/verify-totp", await code());
  return code;
}

test("a code works once, whether it set up the app or completed a login", async () => {
  const code = await setUpApp(await loggedIn());
  const logInWith = async (sent: object) => {
    const answer = await (await loggedIn())("/two-factor/verify-totp", sent);
    return answer.code ?? "accepted";
  };
  expect(await logInWith(await code())).toBe("INVALID_CODE");
  vi.advanceTimersByTime(30_000);
  const next = await code();
  expect([await logInWith(next), await logInWith(next)]).toEqual(["accepted", "INVALID_CODE"]);
  vi.advanceTimersByTime(59_000);
  expect(await logInWith(next)).toBe("INVALID_CODE");
});

test.each<[string, object, (call: Awaited<ReturnType<typeof loggedIn>>) => Promise<unknown>]>([
  ["is in use", {}, (call) => call("/get-session")],
  ["asked not to be remembered", { rememberMe: false }, async () => undefined],
  [
    "changes its password",
    {},
    (call) => call("/change-password", { currentPassword: password, newPassword: password, revokeOtherSessions: true }),
  ],
  ["sets up an app and removes it", {}, (call) => setUpApp(call).then(() => call("/two-factor/disable", { password }))],
])("a session that %s ends 12 hours after its login", async (_case, more, act) => {
  const call = await loggedIn(more);
  vi.advanceTimersByTime(11 * HOUR_MS);
  await act(call);
  vi.advanceTimersByTime(HOUR_MS - 1);
  expect(await call("/get-session")).toMatchObject({ user: { email } });
  vi.advanceTimersByTime(2);
  expect(await call("/get-session")).toBeNull();
});

test("a new login in the same browser has its own 12 hours", async () => {
  const call = await loggedIn();
  vi.advanceTimersByTime(11 * HOUR_MS);
  await call("/sign-in/email", { email, password });
  vi.advanceTimersByTime(11 * HOUR_MS);
  expect(await call("/get-session")).toMatchObject({ user: { email } });
});

test("a lockout after wrong passwords says how long it lasts", async () => {
  const call = service.browser();
  for (let tries = 0; tries < 10; tries++) await call("/sign-in/email", { email, password: "wrong" });
  const sentence = async () => authSentence({ status: 429, ...(await call("/sign-in/email", { email, password })) });
  expect(await sentence()).toBe("Too many attempts. Try again in 5 minutes.");
  vi.advanceTimersByTime(280_000);
  expect(await sentence()).toBe("Too many attempts. Try again in 20 seconds.");
  vi.advanceTimersByTime(20_000);
  expect(await call("/sign-in/email", { email, password })).toMatchObject({ user: { email } });
});

test("a lockout after wrong codes says how long it lasts", async () => {
  await setUpApp(await loggedIn());
  for (const call of [await loggedIn(), await loggedIn()])
    for (let tries = 0; tries < 5; tries++) await call("/two-factor/verify-totp", { code: "wrong" });
  vi.advanceTimersByTime(5 * 60_000);
  const refusal = await (await loggedIn())("/two-factor/verify-totp", { code: "wrong" });
  expect(authSentence({ status: 429, ...refusal })).toBe("Too many attempts. Try again in 10 minutes.");
});
