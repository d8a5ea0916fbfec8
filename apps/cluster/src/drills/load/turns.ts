/** Traffic of end users who take turns, for the drills on the example services. */
import { setTimeout as pause } from "node:timers/promises";
import { createClient, type Outcome } from "@redoubt/client";
import { until } from "../channel.ts";
import type { SeenRequest } from "./lanes.ts";
import { type DrillTraffic, servedFromNow } from "./traffic.ts";

const DEADLINE_MS = 30_000;
const REST_LIMIT_MS = 3_000;

/** The client retries under one idempotency key until it is answered. */
export async function call(
  { url, token }: { readonly url: string; readonly token?: string },
  operation: string,
  input: object,
): Promise<Outcome> {
  const client = createClient({ url, key: token });
  try {
    return await client.call(operation, input, { deadlineMs: DEADLINE_MS });
  } finally {
    client.close();
  }
}

export const bodyOf = (outcome: Outcome): unknown => (outcome.kind === "answer" ? outcome.body : undefined);

type Turn = () => Promise<SeenRequest>;

/** One turn at a time, in rotation. */
export function startTurns(turns: readonly Turn[], finalChecks: readonly Turn[], pauseMs: number): DrillTraffic {
  const seen: SeenRequest[] = [];
  let state: "asking" | "resting" | "ended" = "asking";
  let isWaiting = false;
  const isIn = (wanted: typeof state): boolean => state === wanted;
  const loop = (async () => {
    while (!isIn("ended")) {
      const turn = isIn("asking") ? turns[seen.length % turns.length] : undefined;
      isWaiting = turn !== undefined;
      if (turn) seen.push(await turn());
      isWaiting = false;
      await pause(pauseMs);
    }
  })();
  const change = (next: typeof state): void => {
    if (!isIn("ended")) state = next;
  };
  const end = async (): Promise<void> => {
    change("ended");
    await loop;
  };
  const countRight = (): number => seen.filter(({ judgement }) => judgement === "right").length;
  return {
    seen,
    end,
    resume: () => change("asking"),
    async rest(limitMs = REST_LIMIT_MS) {
      change("resting");
      await until(limitMs, () => (isWaiting ? undefined : true));
    },
    async answered(count, limitMs) {
      const wanted = countRight() + count;
      return (await until(limitMs, () => (countRight() >= wanted ? true : undefined))) ?? false;
    },
    servedFromNow: (limitMs) => servedFromNow(seen, limitMs),
    async finish() {
      await end();
      // This final check reveals any change that was never requested.
      for (const check of finalChecks) seen.push(await check());
      return seen;
    },
  };
}
