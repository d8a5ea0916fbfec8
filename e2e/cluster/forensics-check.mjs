/** After an attack its write is what an investigator looks for: the invalid version must be shown, by the command and to the page. */
import { strict as assert } from "node:assert";
import { ask } from "../torture/administration.mjs";
import { redoubtJson, until } from "./place.mjs";

const LOOK_LIMIT_MS = 15_000;

/**
 * @param {import("./checks.mjs").Checks} checks
 * @param {import("./place.mjs").Place} place
 * @param {string} when
 * @param {{ status?: "invalid" }} [filter] once so much has happened since that it is no longer among the newest
 */
export async function checkForensics(checks, place, when, filter = {}) {
  /** @type {{ requestId: string, check: string } | undefined} */
  let attack;
  let server = "";
  await checks.check(`the server that ran the attack is on record ${when}`, async () => {
    const { value: items } = await redoubtJson(place, ["quarantine", "list"]);
    attack = items.find(({ operation }) => operation === "import-statement");
    assert.ok(attack, "the request is quarantined");
    const { value } = await redoubtJson(place, ["request", "show", attack.requestId]);
    server = value.attempts.find(({ kind }) => kind === "attempt").executionServer;
    return server;
  });
  if (!attack || server === "") return;
  const { requestId, check } = attack;
  /** @param {any} page */
  const poisoned = (page) => page.versions.filter((/** @type {any} */ each) => each.requestId === requestId);
  await checks.check(`state list --server shows the invalid version and why it is invalid ${when}`, async () => {
    const version = await until("an invalid version", LOOK_LIMIT_MS, async () => {
      const filters = Object.entries(filter).flatMap(([name, value]) => [`--${name}`, value]);
      const args = ["state", "list", "--server", server, "--last", "1h", "--limit", "500", ...filters];
      const { value } = await redoubtJson(place, args);
      return poisoned(value)[0];
    });
    assert.equal(version.status, "invalid");
    assert.equal(version.executionServer, server);
    assert.match(version.object, /^account\/\d+$/);
    assert.ok(version.why.includes(`(${check})`), `${version.why} names ${check}`);
    assert.match(version.why, /aborted in slot \d+; its request is closed/);
    return version.why;
  });
  await checks.check(`so do state list --request and --status, and state show, ${when}`, async () => {
    const { value: ofRequest } = await redoubtJson(place, ["state", "list", "--request", requestId]);
    assert.ok(poisoned(ofRequest).length > 0);
    assert.ok(
      ofRequest.reads.some(({ status }) => status === "invalid"),
      "what it read is listed too",
    );
    const { value: invalid } = await redoubtJson(place, ["state", "list", "--status", "invalid"]);
    assert.deepEqual([...new Set(invalid.versions.map(({ status }) => status))], ["invalid"]);
    const { object } = poisoned(invalid)[0];
    const { value: history } = await redoubtJson(place, ["state", "show", object, "--limit", "200"]);
    const shown = history.versions.find((each) => each.requestId === requestId);
    assert.equal(shown?.status, "invalid");
    return `${poisoned(ofRequest).length} versions, one of ${object}`;
  });
  await checks.check(`the page State is given the same ${when}`, async () => {
    const from = new Date(Date.now() - 3_600_000).toISOString();
    const page = await ask(place, "state.versions", { executionServer: server, from, limit: 500, ...filter });
    assert.equal(poisoned(page)[0]?.status, "invalid");
  });
}
