/** A second client sends a crafted request. It is rejected, changes nothing and is quarantined; the client and its address are blocked. */
import { strict as assert } from "node:assert";
import { readFileSync } from "node:fs";
import { balance } from "../load/bank.mjs";
import { check } from "../cluster/harness.mjs";
import { call, send } from "../cluster/http.mjs";
import { projectRoot, redoubtJson, until } from "../cluster/place.mjs";

const ATTACKER_ADDRESS = "127.9.0.7";
const CUSTOMERS = [1, 2, 7, 8, 11];
const REJECTION_LIMIT_MS = 20_000;

/**
 * @param {import("../cluster/place.mjs").Place} place
 * @param {import("../cluster/http.mjs").Caller} caller the first client
 * @returns {import("../cluster/harness.mjs").Need} after which the request is in L1
 */
export function checkAttack(place, caller) {
  const balances = () => Promise.all(CUSTOMERS.map((customer) => balance(caller, customer)));
  let before;
  let attacker;
  const rejected = check("a crafted import-statement by a second client is rejected with 403", async () => {
    before = await balances();
    const { value } = await redoubtJson(place, ["client", "add", "mallory"]);
    attacker = { url: caller.url, key: value.key, localAddress: ATTACKER_ADDRESS };
    // Send the raw body: parsing it would drop the field that makes it an attack.
    const body = readFileSync(`${projectRoot}examples/bank/attacks/import-statement.json`, "utf8");
    const options = { body, headers: { "idempotency-key": "attack" }, limitMs: REJECTION_LIMIT_MS };
    const reply = await until("a definite answer", REJECTION_LIMIT_MS, async () => {
      const answer = await send(attacker, "/v1/operations/import-statement", options);
      return answer.status === 401 || answer.status === 504 ? undefined : answer;
    });
    assert.equal(reply.status, 403, reply.text);
  });
  check("no balance has changed", [rejected], async () => assert.deepEqual(await balances(), before));
  const quarantined = check("the request is in L1 with the acceptance check that it failed", [rejected], async () => {
    const entry = await until("an entry in L1", 5_000, async () => {
      const { value } = await redoubtJson(place, ["quarantine", "list"]);
      return value.find(({ operation, client }) => operation === "import-statement" && client === "mallory");
    });
    assert.deepEqual(Object.keys(entry).sort(), [
      "at",
      "check",
      "client",
      "host",
      "operation",
      "reason",
      "requestId",
      "state",
    ]);
    assert.equal(entry.host, ATTACKER_ADDRESS);
    assert.match(entry.requestId, /^[0-9a-f]{64}$/);
    // The exploit creates money.
    assert.equal(entry.check, "conserves");
    return `${entry.reason}: ${entry.check}`;
  });
  check("the client that sent it is blocked from every address", [rejected], async () => {
    const reply = await call({ ...attacker, localAddress: "127.9.0.8" }, "balance", { customer: 7 });
    assert.equal(reply.status, 403, reply.text);
  });
  check("the address it came from is blocked for every client", [rejected], async () => {
    const reply = await call({ ...caller, localAddress: ATTACKER_ADDRESS }, "balance", { customer: 7 });
    assert.equal(reply.status, 403, reply.text);
  });
  check("the first client is served from another address", [rejected], async () => {
    const reply = await call({ ...caller, localAddress: "127.9.0.9" }, "balance", { customer: 7 });
    assert.equal(reply.status, 200, reply.text);
  });
  return quarantined;
}
