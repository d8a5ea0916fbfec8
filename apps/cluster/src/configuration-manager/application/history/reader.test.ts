import type { HistoryRecords, RequestId } from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import { FIRST_AT, REPLICAS, StoredHistory } from "./stored-history.test-support.ts";
import type { HistoryChange, HistoryRange } from "./stream-types.ts";

/** Change n sets `count/1` to n, and reads `limit/1`, which only the first writes. */
function counted(): StoredHistory {
  const history = new StoredHistory();
  let count = 0;
  const batch = (size: number) =>
    Array.from({ length: size }, () => ({ reads: ["limit/1", "none/1"], writes: { "count/1": ++count } }));
  history.add([{ writes: { "limit/1": "high", "count/1": 0 } }]);
  history.add(batch(2), batch(1), batch(3));
  history.add();
  for (let slot = 0; slot < 4; slot++) history.add(batch(2));
  return history;
}

async function changesOf({ reader }: StoredHistory, range: Partial<HistoryRange> = {}): Promise<HistoryChange[]> {
  const changes: HistoryChange[] = [];
  for await (const page of reader.read({ job: "A test", ...range })) changes.push(...page.changes);
  return changes;
}

describe.each([false, true])("with compacted slots: %s,", (isCompacted) => {
  const stored = (): StoredHistory => Object.assign(counted(), { isCompacted });

  test("every range has its changes once, in order, with the values that they read and replaced", async () => {
    const history = stored();
    const all = await changesOf(history);
    expect(all.map(({ writes }) => writes.at(-1)?.after)).toEqual(Array.from({ length: 15 }, (_, n) => String(n)));
    expect(all[4]).toMatchObject({
      position: "2.3",
      reads: [{ bytes: "3" }, { bytes: '"high"' }, { number: 0, bytes: null }],
      writes: [{ object: "count/1", number: 5, before: "3", after: "4" }],
    });
    for (const [first, { position: from }] of all.entries())
      for (const [last, { cursor: to }] of all.entries())
        expect(await changesOf(history, { from, to })).toEqual(all.slice(first, last + 1));
  });

  test("each page's cursor resumes after it", async () => {
    const history = stored();
    const all = await changesOf(history);
    let [count, last] = [0, ""];
    for await (const { changes, cursor } of history.reader.read({ job: "A test" })) {
      count += changes.length;
      last = cursor;
      expect(await changesOf(history, { from: cursor })).toEqual(all.slice(count));
    }
    expect(last).toBe(await history.reader.end());
  });

  const flipped = (bytes: Uint8Array): Uint8Array => bytes.with(-1, (bytes.at(-1) ?? 0) ^ 1);
  const lies: [string, boolean, (records: HistoryRecords) => HistoryRecords | undefined][] = [
    ["alters a value in a batch", true, (sent) => ({ ...sent, batches: sent.batches.map(flipped) })],
    ["reorders batches", true, (sent) => ({ ...sent, batches: sent.batches.toReversed() })],
    ["sends garbage", true, (sent) => ({ ...sent, batches: [new Uint8Array(3)] })],
    [
      "alters an old version",
      true,
      (sent) => ({
        ...sent,
        versions: sent.versions.map((each) =>
          each && "version" in each ? { version: { ...each.version, bytes: "9" } } : each,
        ),
      }),
    ],
    [
      "never ends a search",
      false,
      (sent) => ({ ...sent, versions: sent.versions.map(() => ({ writer: "0".repeat(64) as RequestId })) }),
    ],
    ["is silent", false, () => undefined],
  ];
  test.each(lies)("a replica that %s changes nothing", async (_lie, isReported, lie) => {
    const history = Object.assign(stored(), { lie });
    expect(await changesOf(history, { from: "2.1" })).toEqual(await changesOf(stored(), { from: "2.1" }));
    expect(history.mismatches).toEqual(isReported ? [REPLICAS[0]] : []);
  });

  test("objects are read as of a cursor", async () => {
    expect(Object.fromEntries(await stored().reader.valuesAt(["count/1", "limit/1", "none/1"], "4.0"))).toEqual({
      "count/1": { number: 7, bytes: "6" },
      "limit/1": { number: 1, bytes: '"high"' },
      "none/1": { number: 0, bytes: null },
    });
  });
});

test("history begins at the horizon, and says so to a cursor or a time before it", async () => {
  const history = Object.assign(counted(), { horizon: { slot: 3, at: FIRST_AT + 3_000 } });
  expect((await changesOf(history))[0]).toMatchObject({ position: "4.0", writes: [{ before: "6" }] });
  const dropped = /Retention has dropped the history before 2026-01-01T00:00:03/;
  await expect(changesOf(history, { from: "2.1" })).rejects.toThrow(dropped);
  await expect(history.reader.cursorAt(FIRST_AT)).rejects.toThrow(dropped);
  await expect(changesOf(history, { from: "99.0" })).rejects.toThrow(/beyond the end/);
});

test("a reader holds the horizon until its loop ends", async () => {
  const { reader } = counted();
  for await (const _page of reader.read({ job: "A test", from: "2.1" })) {
    expect(reader.holds).toEqual([{ job: "A test", slot: 2 }]);
    break;
  }
  expect(reader.holds).toEqual([]);
});
