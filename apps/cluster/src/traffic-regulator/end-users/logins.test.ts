import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { HashQueue } from "./hash-queue.ts";
import { Logins } from "./logins.ts";

const HASH_MS = 1_000;
const HOME = "192.0.2.1";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A login from HOME behind wrong ones from many addresses. */
async function behind(guesses: number, account: string, isRight: boolean) {
  const logins = new Logins(new HashQueue(), Date.now);
  const hashing: (() => void)[] = [];
  const check = (name: string, address: string, outcome: boolean) =>
    logins
      .check(name, address, () => new Promise((resolve) => hashing.push(() => resolve(outcome))))
      .catch((error) => error.answer.status);
  logins.succeeded("ann", HOME);
  for (let index = 0; index < guesses; index++) void check(`guess ${index}`, `address ${index}`, false);
  const startedAt = Date.now();
  const ended = check(account, HOME, isRight).then((outcome) => ({ outcome, ms: Date.now() - startedAt }));
  while (hashing.length > 0) {
    await vi.advanceTimersByTimeAsync(HASH_MS);
    for (const finish of hashing.splice(0)) finish();
    await vi.advanceTimersByTimeAsync(0);
  }
  return ended;
}

test.each([10, 520])("a returning user's login goes before %i others", async (guesses) => {
  expect(await behind(guesses, "ann", true)).toEqual({ outcome: true, ms: HASH_MS });
});

test.each([10, 11, 520])(
  "behind %i others, a wrong password takes as long for a returning account as for none",
  async (guesses) => {
    expect(await behind(guesses, "ann", false)).toEqual(await behind(guesses, "nobody", false));
  },
);

test("a login that is not checked by its deadline gets 429", async () => {
  expect(await behind(30, "bob", true)).toEqual({ outcome: 429, ms: 10_000 });
});
