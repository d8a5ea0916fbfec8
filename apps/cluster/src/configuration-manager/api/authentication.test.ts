import { afterEach, expect, test, vi } from "vitest";
import { API_TOKEN_PREFIX } from "./actor.ts";
import { type ApiTokenDirectory, type Session, withApiTokens, withSessionCheck } from "./authentication.ts";

const session: Session = { actor: { name: "ada", role: "admin", via: "console" }, sessionId: "s", expiresAtMs: 1 };
const down = { revoked: () => Promise.reject(new Error("down")) };

afterEach(() => vi.useRealTimers());

test.each([
  ["is valid", async () => new Set<string>(), session],
  ["was revoked", async () => new Set(["s"]), null],
])("a signed token whose session %s", async (_name, revoked, expected) => {
  expect(await withSessionCheck(async () => session, { revoked })("Bearer x")).toBe(expected);
});

test("a session is refused as unavailable while the login database is down or hangs", async () => {
  vi.useFakeTimers();
  const hung = { revoked: () => new Promise<Set<string>>(() => undefined) };
  const calls = Promise.allSettled([down, hung].map((each) => withSessionCheck(async () => session, each)("Bearer x")));
  await vi.runAllTimersAsync();
  expect(await calls).toMatchObject(Array(2).fill({ status: "rejected", reason: { code: "unavailable" } }));
});

test("the command line and API tokens work without the login database, and consoles lose their live feed", async () => {
  const local: Session = { actor: { name: "local", role: "admin", via: "local" }, sessionId: null, expiresAtMs: null };
  expect(await withSessionCheck(async () => local, down)("Bearer x")).toBe(local);
  const tokens = { activeActors: async () => new Set(["token:monitor"]) } as unknown as ApiTokenDirectory;
  const ids = ["s", `${API_TOKEN_PREFIX}:token:monitor`];
  expect(await withApiTokens(down, tokens).revoked(ids)).toEqual(new Set(["s"]));
});
