import { expect, test } from "vitest";
import { CheckRun, type RunParts } from "./check-run.ts";
import { rangeOf } from "./filter.ts";
import { type Judge, judgementOf } from "./judge.ts";
import { StoredHistory } from "./stored-history.test-support.ts";

const about = { id: "1", version: { hash: "a", version: 2 }, since: null, droppedBefore: null, startedBy: "ada" };

async function runWith(judge: Judge["judge"], removed: RunParts["removed"] = new Set()) {
  const stored = new StoredHistory();
  for (const operation of ["genesis", "pass", "conserves", "missing-evidence", "$repair", "pass", "conserves"])
    stored.add([{ operation }]);
  const history = stored.reader;
  const errors: unknown[] = [];
  const range = await rangeOf(history, {});
  const parts = { history, range, removed, judge: { judge, close: async () => undefined } };
  return { history, errors, run: new CheckRun(about, { ...parts, onError: (error) => errors.push(error) }) };
}

const byOperation: Judge["judge"] = async (changes) =>
  changes.map(({ operation: check }) =>
    judgementOf(check === "pass" ? { kind: "pass" } : { kind: "fail", check, detail: "" }),
  );

test("a check tests the application's changes, and keeps what cannot be judged apart from what fails", async () => {
  const { run } = await runWith(byOperation);
  await run.ended;
  expect(run.summary).toMatchObject({
    state: "finished",
    progress: 1,
    counts: { checked: 5, passed: 2, failed: 2, unjudged: 1 },
  });
  expect(run.failed.map(({ position }) => position)).toEqual(["3.0", "7.0"]);
  const again = (await runWith(byOperation, new Set([run.failed[0]?.requestId ?? ""]))).run;
  await again.ended;
  expect(again.summary.counts).toMatchObject({ failed: 1, repaired: 1 });
});

test("a check that is cancelled while its thread hangs releases the horizon", async () => {
  let calls = 0;
  const { run, history, errors } = await runWith(() => {
    if (++calls === 2) queueMicrotask(() => run.cancel());
    return new Promise(() => undefined);
  });
  await run.ended;
  expect([run.summary.state, history.holds, errors]).toEqual(["cancelled", [], []]);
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
