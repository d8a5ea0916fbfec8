import { expect, test } from "vitest";
import { CheckRun, type RunParts } from "./check-run.ts";
import { rangeOf } from "./filter.ts";
import { type Judge, judgementOf } from "./judge.ts";
import { StoredHistory } from "./stored-history.test-support.ts";

async function runWith(judge: Judge["judge"], removed: RunParts["removed"] = new Set()) {
  const stored = new StoredHistory();
  for (const operation of ["genesis", "pass", "conserves", "missing-evidence", "$repair", "pass", "conserves"])
    stored.add([{ operation }]);
  const history = stored.reader;
  const range = await rangeOf(history, {});
  const parts = { history, range, removed, judge: { judge, close: async () => undefined } };
  const [run, stop] = [new CheckRun(), new AbortController()];
  return { history, run, stop, ended: run.check(parts, stop.signal) };
}

const byOperation: Judge["judge"] = async (changes) =>
  changes.map(({ operation: check }) =>
    judgementOf(check === "pass" ? { kind: "pass" } : { kind: "fail", check, detail: "" }),
  );

test("a check tests the application's changes, and keeps what cannot be judged apart from what fails", async () => {
  const { run, ended } = await runWith(byOperation);
  await ended;
  expect(run).toMatchObject({
    progress: 1,
    counts: { checked: 5, passed: 2, failed: 2, unjudged: 1 },
  });
  expect(run.failed.map(({ position }) => position)).toEqual(["3.0", "7.0"]);
  const again = await runWith(byOperation, new Set([run.failed[0]?.requestId ?? ""]));
  await again.ended;
  expect(again.run.counts).toMatchObject({ failed: 1, repaired: 1 });
});

test("a check that is cancelled while its thread hangs releases the horizon", async () => {
  let calls = 0;
  const { stop, history, ended } = await runWith(() => {
    if (++calls === 2) queueMicrotask(() => stop.abort());
    return new Promise(() => undefined);
  });
  await expect(ended).rejects.toThrow("aborted");
  expect(history.holds).toEqual([]);
});

test.each([
  ["completeness", "transfer must read limit/1, and did not", "unjudged"],
  ["completeness", "transfer must write account/1, and did not", "fail"],
  ["access-template", "transfer read limit/1, which it does not declare", "unjudged"],
  ["access-template", "transfer wrote limit/1, which it may only read", "fail"],
  ["constructor", "a check of the application", "fail"],
])("%s: %s counts as %s", (check, detail, kind) => {
  expect(judgementOf({ kind: "fail", check, detail }).kind).toBe(kind);
});
