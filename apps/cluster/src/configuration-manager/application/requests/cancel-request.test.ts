import type { RequestId } from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import { cancelRequest } from "./cancel-request.ts";

const ID = "ab".repeat(32) as RequestId;
const PENDING = { L3: { operation: "import" } };
const CANCELLED = { L1: { check: "request-cancelled", blamed: false } };

/** The regulator's logs move on to the next state with each command; in the state "down" it does not answer. */
function cancel(states: readonly (Record<string, object> | "down")[], timeoutMs = 60_000) {
  const sent: string[] = [];
  const regulator = {
    cancel: (_requestId: RequestId, by: string) => void sent.push(by),
    readLog: async (log: string) => {
      const state = states[sent.length] ?? "down";
      if (state === "down") throw new Error("no answer");
      return { entries: state[log] ? [state[log]] : [] } as never;
    },
  };
  return { sent, result: cancelRequest(regulator, ID, "ada", { timeoutMs, pollMs: 0 }) };
}

describe("cancelling a request", () => {
  test("is repeated across a failover until the request is closed", async () => {
    const { sent, result } = cancel([PENDING, "down", PENDING, CANCELLED]);
    expect([await result, sent.length]).toEqual([{ requestId: ID, outcome: "cancelled" }, 3]);
  });

  test.each([
    ["had already taken effect, and was answered with status 201", [PENDING, { L2: { status: 201 } }]],
    ["was rejected", [PENDING, { L1: { check: "conserves", blamed: true } }]],
    ["held for review", [{ L1: { check: "conserves", blamed: true, hold: {} } }]],
    ["No pending or recent request", [{}]],
  ])("reports otherwise: %s", async (sentence, states) => {
    await expect(cancel(states).result).rejects.toThrow(sentence);
  });

  test("reports no result for a request that stays pending", async () => {
    await expect(cancel([PENDING], 0).result).rejects.toThrow("still pending");
  });
});
