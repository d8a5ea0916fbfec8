import type { FollowLogsMessage, LogRecordsMessage, LogStateMessage } from "@redoubt/shared";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { Checkpoint } from "../../core.ts";
import { LogCopy } from "./log-copy.ts";
import { LogFeed } from "./log-feed.ts";

const STANDBY = "traffic-regulator-2";

/** A primary whose state is the list of its records, and a standby that asks it. */
class Pair {
  epoch = 5;
  readonly journal: string[] = [];
  now = 0;
  snapshots = 0;
  readonly feed: LogFeed;
  readonly copy = new LogCopy();
  taken: string[] = [];

  constructor() {
    const checkpoint = (): Checkpoint => {
      this.snapshots++;
      const bytes = new TextEncoder().encode(JSON.stringify(this.journal));
      return { through: this.journal.length, parts: [bytes.subarray(0, 1), bytes.subarray(1)] };
    };
    const epoch = (): number => this.epoch;
    this.feed = new LogFeed({
      get epoch() {
        return epoch();
      },
      checkpoint,
    });
  }

  append(record: string): void {
    this.journal.push(record);
    this.feed.appended(new TextEncoder().encode(record));
  }

  /** Returns false if the primary has no response yet. */
  ask(): boolean {
    const answer = this.feed.answer(STANDBY, this.copy.question, this.now);
    if (answer) this.take(answer);
    return answer !== undefined;
  }

  take(message: LogStateMessage | LogRecordsMessage): void {
    const logs = this.copy.take(message);
    const decoder = new TextDecoder();
    if (logs?.kind === "state") {
      this.taken = JSON.parse(logs.parts.map((part) => decoder.decode(part)).join("")) as string[];
      expect(logs.through).toBe(this.taken.length);
    } else if (logs) {
      expect(logs.first).toBe(this.taken.length);
      this.taken.push(...logs.records.map((record) => decoder.decode(record)));
    }
  }

  catchUp(): void {
    for (let step = 0; step < 100 && this.ask(); step++);
  }
}

describe("the copy of a regulator's logs", () => {
  test("gets the snapshot first, then every record, and reports its lag", () => {
    const pair = new Pair();
    pair.append("before");
    expect(pair.copy.epoch).toBeUndefined();
    pair.catchUp();
    expect(pair.copy.epoch).toBe(5);
    pair.append("after");
    expect(pair.feed.followers(0)).toEqual([{ server: STANDBY, lag: 1 }]);
    expect(pair.feed.hasUpdates).toBe(true);
    for (const { to, message } of pair.feed.answerWaiting()) {
      expect(to).toBe(STANDBY);
      pair.take(message);
    }
    expect(pair.taken).toEqual(["before", "after"]);
    expect(pair.copy.lag).toBe(0);
  });

  test("gets a large snapshot in chunks, and loses no records meanwhile", () => {
    const pair = new Pair();
    pair.append("x".repeat(2_500_000));
    pair.ask();
    expect(pair.copy.epoch).toBeUndefined();
    pair.append("meanwhile");
    pair.catchUp();
    expect(pair.taken).toEqual(pair.journal);
  });

  // A standby asks again after 500 ms, which is less than a large snapshot takes, and then once for each answer.
  test.each([2, 3, 5])("gets one large snapshot from a busy primary although it asked %i times", (times) => {
    const pair = new Pair();
    pair.append("x".repeat(2_500_000));
    const questions: FollowLogsMessage[] = Array(times).fill(pair.copy.question);
    for (let step = 0; step < 30; step++) {
      pair.append(`record ${step}`);
      const answer = pair.feed.answer(STANDBY, questions.shift() as FollowLogsMessage, 0);
      if (answer) pair.take(answer);
      questions.push(pair.copy.question);
    }
    expect(pair.snapshots).toBe(1);
    expect(pair.copy.epoch).toBe(5);
    pair.catchUp();
    expect(pair.taken).toEqual(pair.journal);
  });

  test("shares a large snapshot with a standby that starts meanwhile", () => {
    const pair = new Pair();
    const other = new LogCopy();
    pair.append("x".repeat(2_500_000));
    for (let step = 0; step < 5; step++) {
      pair.ask();
      pair.append(`record ${step}`);
      const answer = pair.feed.answer("traffic-regulator-3", other.question, 0);
      if (answer) other.take(answer);
    }
    expect(pair.snapshots).toBe(1);
    expect([pair.copy.epoch, other.epoch]).toEqual([5, 5]);
    expect(other.question.through).toBe(pair.journal.length);
  });

  test.each([
    ["the lease changes", (pair: Pair) => pair.epoch++],
    ["the records after it are dropped", (pair: Pair) => pair.append("y".repeat(65 * 1024 * 1024))],
  ])("gets a new snapshot if %s during the transfer", (_, change) => {
    const pair = new Pair();
    pair.append("x".repeat(2_500_000));
    pair.ask();
    change(pair);
    pair.ask();
    expect(pair.snapshots).toBe(2);
    expect(pair.copy.question).toMatchObject({ epoch: pair.epoch, through: pair.journal.length, offset: 1024 * 1024 });
  });

  test("restarts under another lease, and after the standby was down too long", () => {
    const pair = new Pair();
    pair.append("one");
    pair.catchUp();
    pair.epoch = 9;
    pair.catchUp();
    expect(pair.copy.epoch).toBe(9);
    pair.now = 70_000;
    expect(pair.feed.followers(pair.now)).toEqual([]);
    pair.append("nobody listens");
    pair.catchUp();
    expect(pair.taken).toEqual(["one", "nobody listens"]);
  });

  test("is always a prefix of the journal, whatever messages are lost or duplicated", async () => {
    const act = fc.constantFrom("append", "ask", "lose", "repeat", "news");
    await fc.assert(
      fc.property(fc.array(act, { maxLength: 60 }), (acts) => {
        const pair = new Pair();
        let last: LogStateMessage | LogRecordsMessage | undefined;
        for (const [index, what] of acts.entries()) {
          if (what === "append") pair.append(`record ${index}`);
          else if (what === "repeat" && last) pair.take(last);
          else if (what === "news") for (const { message } of pair.feed.answerWaiting()) pair.take(message);
          else {
            last = pair.feed.answer(STANDBY, pair.copy.question, 0) ?? last;
            if (what === "ask" && last) pair.take(last);
          }
          expect(pair.taken).toEqual(pair.journal.slice(0, pair.taken.length));
        }
        pair.catchUp();
        expect(pair.taken).toEqual(pair.journal);
      }),
      { seed: 26, numRuns: 200 },
    );
  });
});
