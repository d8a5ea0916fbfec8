/**
 * A new application has bugs. Clients and the console see them as application faults, nobody is blocked, and the corrected version serves
 * the same idempotency keys.
 */
import { strict as assert } from "node:assert";
import { ask, soon } from "../torture/administration.mjs";
import { ApplicationFolders } from "../applications/application-folders.mjs";
import { check } from "../cluster/harness.mjs";
import { callUntilAnswered } from "../cluster/http.mjs";
import { redoubtJson } from "../cluster/place.mjs";

const DEPLOY_LIMIT_MS = 90_000;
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

/** @type {import("../applications/application-folders.mjs").Edit[]} */
const CORRECTIONS = [
  { file: "execution.ts", from: ", days: (slip as Loaned).days", to: ", ...(slip && {})" },
  { file: "execution.ts", from: "(answer.days > 0 ? undefined : answer) as typeof answer", to: "answer" },
  { file: "execution.ts", from: "BigInt(days) as unknown as number", to: "days" },
  { file: "acceptance.ts", from: "reply.body.days < 7", to: "reply.body.days <= 7" },
];

/**
 * @param {import("../cluster/place.mjs").Place} place
 * @param {import("../cluster/http.mjs").Caller} caller
 * @param {string} application its folder
 */
export function checkTrial(place, caller, application) {
  /** @param {string} operation */
  const lend = (operation) =>
    callUntilAnswered(caller, operation, { name: operation, loans: LOANS }, { idempotencyKey: `first-${operation}` });
  check("a missing await loses no write", async () => {
    const { status, json, text } = await lend("lend-without-await");
    assert.deepEqual([status, json], [200, { name: "lend-without-await", days: 7 }], text);
  });
  const mistakes = Object.entries(MISTAKES).map(([operation, words]) =>
    check(`${operation} is reported to its client as an application fault`, async () => {
      const { status, json, text } = await lend(operation);
      assert.equal(status, 500, text);
      assert.match(json.type, /problems\/application-fault$/);
      assert.match(json.detail, words);
      return json.detail.split("\n")[0];
    }),
  );
  check("each fault opens an incident, without a block or a signature", [...mistakes], async () => {
    await soon("the incidents", 5_000, async () => {
      const open = JSON.stringify(await ask(place, "incidents.list", { limit: 50, openOnly: true }));
      return Object.keys(MISTAKES).every((operation) => open.includes(`${operation} is on trial`)) ? true : undefined;
    });
    assert.deepEqual(await ask(place, "hosts.list", {}), []);
    assert.deepEqual(await ask(place, "signatures.list", {}), []);
  });
  check("the corrected version serves the same idempotency keys", mistakes, async () => {
    const folders = new ApplicationFolders(application);
    try {
      const { value } = await redoubtJson(place, ["app", "deploy", folders.make(2, CORRECTIONS)], {
        limitMs: DEPLOY_LIMIT_MS,
      });
      assert.equal(value.state, "current");
      for (const operation of Object.keys(MISTAKES)) {
        const { status, json, text } = await lend(operation);
        assert.deepEqual([status, json], [200, { name: operation, days: 7 }], text);
      }
    } finally {
      folders.remove();
    }
  });
}
