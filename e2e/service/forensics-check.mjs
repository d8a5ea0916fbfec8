/** After an attack, the command line and the console both show the invalid version that it wrote. */
import { strict as assert } from "node:assert";
import { ask } from "../torture/administration.mjs";
import { check } from "../cluster/harness.mjs";
import { redoubtJson, until } from "../cluster/place.mjs";

const POLL_TIMEOUT_MS = 15_000;

/**
 * @param {import("../cluster/place.mjs").Place} place
 * @param {string} when
 * @param {import("../cluster/harness.mjs").Need[]} needs the attack, and whatever else `when` refers to
 * @param {{ status?: "invalid" }} [filter] for when the version is no longer among the newest
 */
export function checkForensics(place, when, needs, filter = {}) {
  let requestId = "";
  let failedCheck = "";
  let server = "";
  const recorded = check(`the server that ran the attack is recorded ${when}`, needs, async () => {
    const { value: items } = await redoubtJson(place, ["quarantine", "list"]);
    const attack = items.find(({ operation, client }) => operation === "import-statement" && client === "mallory");
    assert.ok(attack, "the request is quarantined");
    requestId = attack.requestId;
    failedCheck = attack.check;
    const { value } = await redoubtJson(place, ["request", "show", attack.requestId]);
    server = value.attempts.find(({ kind }) => kind === "attempt").executionServer;
    return server;
  });
  /** @param {any} page */
  const poisoned = (page) => page.versions.filter((/** @type {any} */ each) => each.requestId === requestId);
  check(`state list --server explains the invalid version ${when}`, [recorded], async () => {
    const version = await until("an invalid version", POLL_TIMEOUT_MS, async () => {
      const filters = Object.entries(filter).flatMap(([name, value]) => [`--${name}`, value]);
      const args = ["state", "list", "--server", server, "--last", "1h", "--limit", "500", ...filters];
      const { value } = await redoubtJson(place, args);
      return poisoned(value)[0];
    });
    assert.equal(version.status, "invalid");
    assert.equal(version.executionServer, server);
    assert.match(version.object, /^account\/\d+$/);
    assert.ok(version.why.includes(`(${failedCheck})`), `${version.why} names ${failedCheck}`);
    assert.match(version.why, /aborted in slot \d+; its request is closed/);
    return version.why;
  });
  check(`the other state queries show the invalid version ${when}`, [recorded], async () => {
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
  check(`the State page gets the invalid version ${when}`, [recorded], async () => {
    const from = new Date(Date.now() - 3_600_000).toISOString();
    const page = await ask(place, "state.versions", { executionServer: server, from, limit: 500, ...filter });
    assert.equal(poisoned(page)[0]?.status, "invalid");
  });
}
