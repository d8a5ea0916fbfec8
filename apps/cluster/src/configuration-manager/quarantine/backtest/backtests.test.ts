import type { BacktestedRequest } from "@redoubt/shared";
import { expect, test } from "vitest";
import { AdministrationError } from "../../api/actor.ts";
import { Backtests, type ReadInputs } from "./backtests.ts";

const requestsAt = (times: readonly number[]): BacktestedRequest[] =>
  times.map(
    (at) => ({ requestId: `r${at}`, clientId: `c${at % 2}`, operation: "put", at }) as unknown as BacktestedRequest,
  );

function setUp(verified: BacktestedRequest[], quarantined: BacktestedRequest[], epochOf = (): number => 1) {
  const read: ReadInputs = async (log, after) => {
    const all = log === "L2" ? verified : quarantined;
    const requests = all.slice(Number(after), Number(after) + 60);
    return { requests, cursor: String(Number(after) + requests.length), total: all.length, epoch: epochOf() };
  };
  const faults: unknown[] = [];
  return { backtests: new Backtests(read, (error) => faults.push(error)), faults };
}

const many = (): BacktestedRequest[] => requestsAt(Array.from({ length: 150 }, (_, index) => 2 * index));

test("it scans both logs in order of time, counts all matches, lists the newest, and ends under traffic", async () => {
  const verified = many();
  const { backtests } = setUp(verified, requestsAt([3, 999]));
  const seen: number[] = [];
  const matches = ({ at }: BacktestedRequest, reportError: (cause: string) => void): boolean => {
    verified.push(...requestsAt([5_000]));
    if (at === 999) reportError("no such field");
    return seen.push(at) > 1 && at !== 999;
  };
  const started = backtests.start({ subject: "rule", matches }, "ann");
  expect(started.state).toBe("running");
  const result = await backtests.finished(started.backtestId);
  expect(seen).toEqual(seen.toSorted((one, other) => one - other));
  expect(result).toMatchObject({
    state: "done",
    verified: { total: 150, scanned: 150, matched: 149, senders: 1, since: new Date(0).toISOString() },
    quarantined: { total: 2, scanned: 2, matched: 1, matches: [{ requestId: "r3", client: "c1" }] },
    evaluationErrors: 1,
    firstEvaluationError: "no such field",
  });
  expect([result.verified.matches.length, result.verified.matches[0]?.requestId]).toEqual([100, "r298"]);
});

test("a cancelled backtest stops, is not recorded, and makes room for another", async () => {
  const { backtests } = setUp(many(), []);
  const recorded: unknown[] = [];
  const start = (matches: () => boolean) =>
    backtests.start({ subject: "rule", matches, onDone: ({ backtestId }) => void recorded.push(backtestId) }, "ann");
  const first: string = start(() => backtests.cancel(first).state === "cancelled").backtestId;
  const second = start(() => false).backtestId;
  expect(() => start(() => false)).toThrow("2 backtests are already running");
  expect(await backtests.finished(first)).toMatchObject({ state: "cancelled", verified: { scanned: 1, total: 150 } });
  const third = start(() => false).backtestId;
  await Promise.all([second, third].map((backtestId) => backtests.finished(backtestId)));
  expect(recorded.toSorted()).toEqual([second, third].toSorted());
});

test("it fails with the cause if the regulator restarts or does not answer", async () => {
  let epoch = 0;
  const silent = (): number => {
    throw new AdministrationError("unavailable", "The traffic regulator does not answer.");
  };
  for (const [epochOf, cause] of [
    [() => epoch++, "restarted"],
    [silent, "does not answer"],
  ] as const) {
    const { backtests, faults } = setUp(many(), [], epochOf);
    const { backtestId } = backtests.start({ subject: "rule", matches: () => false }, "ann");
    expect(await backtests.finished(backtestId)).toMatchObject({
      state: "failed",
      error: expect.stringContaining(cause),
    });
    expect(faults).toEqual([]);
  }
});
