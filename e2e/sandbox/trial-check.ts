/**
 * A new application has bugs. Clients and the console see them as application faults, nobody is blocked, and the corrected version serves
 * the same idempotency keys.
 */
import { expect } from "vitest";
import { ApplicationFolders, type Edit } from "../applications/application-folders.ts";
import { type Caller, callUntilAnswered } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { check } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";

/** Seven days, by default. */
const LOANS = [{ tool: "saw" }];

/** What the author sees of each mistake. */
const MISTAKES = {
  "lend-and-throw":
    /\(thrown\): TypeError: Cannot read properties of null \(reading 'days'\)\n {2}at .*\(execution\.ts:\d+:\d+\)/,
  "lend-for-nothing": /\(thrown\): TypeError: the reply must be a JSON value, but is undefined/,
  "lend-in-big-numbers": /\(thrown\): TypeError: the reply must be a JSON value: .*BigInt/,
  "lend-for-a-week": /\(one-week\): /,
};

const CORRECTIONS: Edit[] = [
  { file: "execution.ts", from: ", days: (slip as Loaned).days", to: ", ...(slip && {})" },
  { file: "execution.ts", from: "(answer.days > 0 ? undefined : answer) as typeof answer", to: "answer" },
  { file: "execution.ts", from: "BigInt(days) as unknown as number", to: "days" },
  { file: "acceptance.ts", from: "reply.body.days < 7", to: "reply.body.days <= 7" },
];

/** @param application its folder */
export function checkTrial(cluster: LocalCluster, caller: Caller, application: string) {
  const lend = (operation: string) =>
    callUntilAnswered(caller, operation, { name: operation, loans: LOANS }, { idempotencyKey: `first-${operation}` });
  check("a missing await loses no write", async () => {
    const { status, json, text } = await lend("lend-without-await");
    expect([status, json], text).toStrictEqual([200, { name: "lend-without-await", days: 7 }]);
  });
  const mistakes = Object.entries(MISTAKES).map(([operation, words]) =>
    check(`${operation} is reported to its client as an application fault`, async () => {
      const { status, json, text } = await lend(operation);
      expect(status, text).toBe(500);
      expect(json.type).toMatch(/problems\/application-fault$/);
      expect(json.detail).toMatch(words);
      return json.detail.split("\n")[0];
    }),
  );
  check("each fault opens an incident, without a block or a signature", [...mistakes], async () => {
    await until("the incidents", 5_000, async () => {
      const open = JSON.stringify(await cluster.api.incidents.list.query({ limit: 50, openOnly: true }));
      return Object.keys(MISTAKES).every((operation) => open.includes(`${operation} is on trial`));
    });
    expect(await cluster.api.blocks.list.query()).toStrictEqual([]);
    expect(await cluster.api.signatures.list.query()).toStrictEqual([]);
  });
  check("the corrected version serves the same idempotency keys", mistakes, async () => {
    const folders = new ApplicationFolders(application);
    try {
      const value = await cluster.redoubt("app", "deploy", folders.make(2, CORRECTIONS));
      expect(value.state).toBe("current");
      for (const operation of Object.keys(MISTAKES)) {
        const { status, json, text } = await lend(operation);
        expect([status, json], text).toStrictEqual([200, { name: operation, days: 7 }]);
      }
    } finally {
      folders.remove();
    }
  });
}
