/** The `redoubt` command: queries print one line of JSON, and changes are complete when the command returns. */
import { strict as assert } from "node:assert";
import { serversOf, status } from "../cluster/cluster.mjs";
import { check } from "../cluster/harness.mjs";
import { call } from "../cluster/http.mjs";
import { redoubt, redoubtJson } from "../cluster/place.mjs";

const DEGREE_LIMIT_MS = 180_000;

/**
 * @param {import("../cluster/place.mjs").Place} place
 * @param {() => Promise<string>} transferId gives the ID of a request that was answered
 * @param {import("../cluster/harness.mjs").Need} attacked
 */
export function checkCommands(place, transferId, attacked) {
  const queries = (/** @type {string} */ requestId) => [
    ["nodes"],
    ["client", "list"],
    ["quarantine", "list"],
    ["hosts"],
    ["signatures"],
    ["incidents"],
    ["log", "L1"],
    ["log", "L2", "--limit", "5"],
    ["log", "L3"],
    ["request", "show", requestId],
    ["request", "show", requestId.slice(0, 16)],
    ["state", "list"],
    ["state", "list", "account/1", "--limit", "3"],
    ["state", "list", "--request", requestId],
    ["state", "list", "--server", "execution-server-1", "--from", "2020-01-01T00:00Z"],
    ["placement"],
    ["masters", "status"],
    ["degree", "get"],
    ["audit", "verify"],
    ["audit", "list", "--limit", "3"],
    ["audit", "export", "--action", "client"],
    ["people", "list"],
    ["drill", "list"],
  ];
  check("every query command prints one line of JSON", async () => {
    const reads = queries(await transferId());
    for (const args of reads) await redoubtJson(place, args);
    return `${reads.length} commands`;
  });
  check("quarantine show prints the evidence", [attacked], async () => {
    const [{ requestId: quarantined }] = (await redoubtJson(place, ["quarantine", "list"])).value;
    const { value } = await redoubtJson(place, ["quarantine", "show", quarantined]);
    assert.equal(value.requestId, quarantined);
    assert.notEqual(value.verdict.sentence, "");
    assert.notEqual(value.replay, null, "a shadow run is shown");
  });
  check("after a key rotation the old key works only if it was kept", async () => {
    const url = `http://127.0.0.1:${place.portBase}`;
    const statusWith = async (/** @type {string} */ key) =>
      (await call({ url, key }, "balance", { customer: 7 })).status;
    const { key: first } = (await redoubtJson(place, ["client", "add", "rotating"])).value;
    const { key: second } = (await redoubtJson(place, ["client", "rotate", "rotating", "--keep", "1h"])).value;
    assert.deepEqual([await statusWith(first), await statusWith(second)], [200, 200]);
    const { key: third } = (await redoubtJson(place, ["client", "rotate", "rotating"])).value;
    const all = await Promise.all([first, second, third].map(statusWith));
    assert.deepEqual(all, [401, 401, 200]);
  });
  check("a usage error exits with 2, a refusal with 1", async () => {
    assert.equal((await redoubt(["status", "--no-such-flag"], 10_000)).code, 2);
    assert.equal((await redoubt(["drill", "Z1", "--data", place.data], 10_000)).code, 2);
    assert.equal((await redoubt(["status", "--data", `${place.data}/nowhere`], 10_000)).code, 1);
    const again = ["up", "--detach", "--data", place.data, "--port-base", String(place.portBase)];
    assert.equal((await redoubt(again, 60_000)).code, 1, "a second up on the same data");
  });
  /** @param {number} count @param {import("../cluster/harness.mjs").Need[]} needs */
  const checkDegree = (count, needs) =>
    check(`degree apply execution-server --count ${count} waits for the servers`, needs, async () => {
      const args = ["degree", "apply", "execution-server", "--count", String(count)];
      const { seconds } = await redoubtJson(place, args, { limitMs: DEGREE_LIMIT_MS });
      const state = await status(place);
      const { wanted, live } = state.degrees["execution-server"];
      assert.deepEqual({ wanted, live }, { wanted: count, live: count });
      assert.equal(serversOf(state).filter(({ component }) => component === "execution-server").length, count);
      return `${seconds.toFixed(1)} s`;
    });
  checkDegree(3, [checkDegree(5, [])]);
}
