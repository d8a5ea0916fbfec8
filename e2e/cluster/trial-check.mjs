/**
 * An application on the first day: what its author did wrong is told to the clients and the console as the application's fault,
 * nobody is blocked for it, and the corrected version does what was asked, under the same keys.
 */
import { strict as assert } from "node:assert";
import { ask, soon } from "../torture/administration.mjs";
import { ApplicationFolders } from "./application-folders.mjs";
import { callUntilAnswered } from "./http.mjs";
import { redoubtJson } from "./place.mjs";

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

/** @type {import("./application-folders.mjs").Edit[]} */
const CORRECTIONS = [
  { file: "execution.ts", from: ", days: (slip as Loaned).days", to: ", ...(slip && {})" },
  { file: "execution.ts", from: "(answer.days > 0 ? undefined : answer) as typeof answer", to: "answer" },
  { file: "execution.ts", from: "BigInt(days) as unknown as number", to: "days" },
  { file: "acceptance.ts", from: "reply.body.days < 7", to: "reply.body.days <= 7" },
];

/**
 * @param {import("./checks.mjs").Checks} checks
 * @param {import("./place.mjs").Place} place
 * @param {import("./http.mjs").Caller} caller
 * @param {string} application its folder
 */
export async function checkTrial(checks, place, caller, application) {
  /** @param {string} operation */
  const lend = (operation) =>
    callUntilAnswered(caller, operation, { name: operation, loans: LOANS }, { idempotencyKey: `first-${operation}` });
  await checks.check("a forgotten await loses nothing", async () => {
    const { status, json, text } = await lend("lend-without-await");
    assert.deepEqual([status, json], [200, { name: "lend-without-await", days: 7 }], text);
  });
  for (const [operation, words] of Object.entries(MISTAKES))
    await checks.check(`${operation} is told to its client as the application's fault`, async () => {
      const { status, json, text } = await lend(operation);
      assert.equal(status, 500, text);
      assert.match(json.type, /problems\/application-fault$/);
      assert.match(json.detail, words);
      return json.detail.split("\n")[0];
    });
  await checks.check("an incident says the same of each; nobody is blocked, nothing is learned", async () => {
    await soon("the incidents", 5_000, async () => {
      const open = JSON.stringify(await ask(place, "incidents.list", { limit: 50, openOnly: true }));
      return Object.keys(MISTAKES).every((operation) => open.includes(`${operation} is on trial`)) ? true : undefined;
    });
    assert.deepEqual(await ask(place, "hosts.list", {}), []);
    assert.deepEqual(await ask(place, "signatures.list", {}), []);
  });
  const folders = new ApplicationFolders(application);
  try {
    await checks.check("the corrected version does what was asked, under the same keys", async () => {
      const { value } = await redoubtJson(place, ["app", "deploy", folders.make(2, CORRECTIONS)], {
        limitMs: DEPLOY_LIMIT_MS,
      });
      assert.equal(value.state, "current");
      for (const operation of Object.keys(MISTAKES)) {
        const { status, json, text } = await lend(operation);
        assert.deepEqual([status, json], [200, { name: operation, days: 7 }], text);
      }
    });
  } finally {
    folders.remove();
  }
}
