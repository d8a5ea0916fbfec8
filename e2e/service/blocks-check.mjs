/** Lifting or adding a block affects only the named address or client, and the command reports the blocks that remain. */
import { strict as assert } from "node:assert";
import { check } from "../cluster/harness.mjs";
import { call } from "../cluster/http.mjs";
import { redoubtJson } from "../cluster/place.mjs";

const ADDRESS = "127.9.0.7";
const CLIENT = { kind: "client", name: "mallory" };

/**
 * @param {import("../cluster/place.mjs").Place} place
 * @param {import("../cluster/http.mjs").Caller} caller the first client, which attacked nobody
 * @param {import("../cluster/harness.mjs").Need} attacked leaves a client and its address blocked
 */
export function checkBlocks(place, caller, attacked) {
  /** @param {string[]} args */
  const hosts = async (...args) => (await redoubtJson(place, ["hosts", ...args])).value;
  /** @param {string} localAddress */
  const statusFrom = async (localAddress) =>
    (await call({ ...caller, localAddress }, "balance", { customer: 7 })).status;
  check("hosts unblock lifts an address's block and keeps the client's", [attacked], async () => {
    const { lifted, stays } = await hosts("unblock", ADDRESS);
    assert.deepEqual({ lifted, stays }, { lifted: [{ kind: "address", name: ADDRESS }], stays: [CLIENT] });
    assert.equal(await statusFrom(ADDRESS), 200);
    const left = await hosts("list");
    assert.deepEqual(
      left.map((/** @type {any} */ { host, client }) => [host, client]),
      [["mallory", "mallory"]],
    );
  });
  check("the allow list overrides a manual block only while it has the address", async () => {
    const other = "127.9.0.21";
    await hosts("block", other, "--for", "1h", "--reason", "checked");
    assert.equal(await statusFrom(other), 403);
    await hosts("allow", "127.9.0.16/28", "--for", "1h");
    assert.equal(await statusFrom(other), 200);
    await hosts("disallow", "127.9.0.16/28");
    assert.equal(await statusFrom(other), 403);
    await hosts("unblock", other);
    assert.equal(await statusFrom(other), 200);
  });
}
