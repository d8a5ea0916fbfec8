import { MutationObserver, QueryClient } from "@tanstack/react-query";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { ignoreSecondClicks, keyedFetch } from "./one-effect";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const recorded = (status = 200) => Response.json({}, { status, headers: { "idempotent-replayed": "false" } });
const lost = (): never => {
  throw new TypeError("Failed to fetch");
};

/** `keys` numbers the idempotency keys in the order of their first use. */
function page(...answers: (() => Response)[]) {
  const sent: unknown[] = [];
  const fetch = keyedFetch(async (_url, init) => {
    sent.push(new Headers(init?.headers).get("idempotency-key"));
    return (answers.shift() ?? recorded)();
  });
  return {
    keys: () => sent.map((key) => [...new Set(sent)].indexOf(key)),
    async change(body: string) {
      const answer = fetch("/api/trpc/x", { body }).catch(() => undefined);
      await vi.runAllTimersAsync();
      return answer;
    },
  };
}

test("a change has one key while it runs and for a moment after, and then a new one", async () => {
  const { change, keys } = page();
  await Promise.all([change("rotate"), change("rotate")]);
  await change("rotate");
  vi.advanceTimersByTime(1_000);
  await change("rotate");
  expect(keys()).toEqual([0, 0, 0, 1]);
});

test("a change after its opposite is a new one, even if its answer was lost", async () => {
  const { change, keys } = page(lost, lost, lost, lost);
  for (const body of ["pause", "resume", "pause", "resume"]) await change(body);
  expect(keys()).toEqual([0, 0, 0, 0, 1, 2, 3]);
});

test("a lost answer is asked for again with the same key, by the page and then by the user", async () => {
  const proxyError = () => new Response("Internal Server Error", { status: 500 });
  const noPrimary = () => Response.json({}, { status: 503 });
  const { change, keys } = page(lost, proxyError, noPrimary);
  expect((await change("rotate"))?.status).toBe(503);
  vi.advanceTimersByTime(60_000);
  expect((await change("rotate"))?.status).toBe(200);
  expect(keys()).toEqual([0, 0, 0, 0]);
});

test("a change that the manager refused is tried again with a new key", async () => {
  const { change, keys } = page(() => recorded(503));
  for (const body of ["rotate", "rotate"]) await change(body);
  expect(keys()).toEqual([0, 1]);
});

test("the second click is dropped only if the first began a change", () => {
  const [target, client] = [new EventTarget(), new QueryClient()];
  ignoreSecondClicks(target, client.getMutationCache());
  const arrives = (detail: number) =>
    target.dispatchEvent(Object.assign(new Event("click", { cancelable: true }), { detail }));
  expect([arrives(1), arrives(2)]).toEqual([true, true]);
  arrives(1);
  void new MutationObserver(client, { mutationFn: async () => undefined }).mutate();
  expect([arrives(2), arrives(3), arrives(0), arrives(1), arrives(2)]).toEqual([false, false, true, true, true]);
});
