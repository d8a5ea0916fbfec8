/** Behind a trusted proxy, a block applies to the address that the proxy saw, whatever headers the client sends. */
import { strict as assert } from "node:assert";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe } from "vitest";
import { attack, reworded } from "../support/attack.mjs";
import { startProxy } from "../support/client-proxy.mjs";
import { check } from "../cluster/harness.mjs";
import { call, send } from "../cluster/http.mjs";
import { projectRoot, redoubtJson, until } from "../cluster/place.mjs";

const [ATTACKER, OTHER, LIAR] = ["127.9.1.7", "127.9.1.8", "127.9.1.9"];
const SHARED = "127.9.1.10";
const PROXY = "127.0.0.1";
/** The cluster leaves the last of its 100 ports free. */
const PROXY_PORT_OFFSET = 99;
const ANSWER_LIMIT_MS = 20_000;

/** The `redoubt up` flags that this check needs. */
export const PROXY_FLAGS = ["--trust-proxy", PROXY];

/**
 * @param {import("../cluster/place.mjs").Place} place
 * @param {import("../cluster/http.mjs").Caller} caller
 */
export function checkProxy(place, caller) {
  describe("trusted proxy", () => {
    /** @type {Awaited<ReturnType<typeof startProxy>>} */
    let proxy;
    /** @type {import("../cluster/http.mjs").Caller} */
    let through;
    beforeAll(async () => {
      const port = place.portBase + PROXY_PORT_OFFSET;
      proxy = await startProxy({ folder: join(place.data, "proxy"), port, service: caller.url });
      through = { ...caller, url: proxy.url, secure: proxy.secure };
      return () => proxy.stop();
    });
    const served = check("a client behind the proxy is served", async () => {
      const reply = await until("an answer", ANSWER_LIMIT_MS, () => balanceOf({ ...through, localAddress: OTHER }));
      assert.equal(reply.status, 200, reply.text);
      return proxy.what;
    });
    const attacked = check("an attack blocks the sender's address, not a forged one", [served], async () => {
      const { value } = await redoubtJson(place, ["client", "add", "trudy"]);
      // Use a different amount, so that the signature learned from the example does not match.
      const example = readFileSync(`${projectRoot}examples/bank/attacks/import-statement.json`, "utf8");
      const crafted = example.replace("2500", "2600");
      const attacker = { ...through, key: value.key, localAddress: ATTACKER };
      const reply = await until("an answer other than 401", ANSWER_LIMIT_MS, async () => {
        const answer = await send(attacker, "/v1/operations/import-statement", {
          body: crafted,
          headers: { "x-forwarded-for": OTHER },
          limitMs: ANSWER_LIMIT_MS,
        });
        return answer.status === 401 ? undefined : answer;
      });
      assert.equal(reply.status, 403, reply.text);
      const { value: hosts } = await redoubtJson(place, ["hosts"]);
      const blocked = JSON.stringify(hosts);
      assert.ok(blocked.includes(ATTACKER), blocked);
      assert.ok(!blocked.includes(OTHER) && !blocked.includes(`"${PROXY}"`), blocked);
    });
    check("other clients are served, and the blocked address is not", [attacked], async () => {
      assert.equal((await balanceOf({ ...through, localAddress: OTHER })).status, 200);
      assert.equal((await balanceOf({ ...through, localAddress: ATTACKER })).status, 403);
    });
    check("an address that another client uses, such as an untrusted proxy's, is not blocked", [attacked], async () => {
      const neighbour = { ...caller, localAddress: SHARED };
      assert.equal((await balanceOf(neighbour)).status, 200);
      const reply = await attack(place, caller.url, {
        client: "eve",
        address: SHARED,
        body: reworded("Behind a proxy"),
      });
      assert.equal(reply.status, 403, reply.text);
      assert.equal((await balanceOf(neighbour)).status, 200);
      const text = await until("an incident", ANSWER_LIMIT_MS, async () => {
        const { value } = await redoubtJson(place, ["incidents"]);
        return value.find((/** @type {any} */ { subject }) => subject === SHARED)?.timeline[0].text;
      });
      assert.match(text, /--trust-proxy/);
    });
    check("forwarding headers from an untrusted address are ignored", [attacked], async () => {
      const headers = { "x-forwarded-for": ATTACKER, forwarded: `for=${ATTACKER}` };
      const body = '{"customer":7}';
      const reply = await send({ ...caller, localAddress: LIAR }, "/v1/operations/balance", { body, headers });
      assert.equal(reply.status, 200, reply.text);
    });
  });
}

/** @param {import("../cluster/http.mjs").Caller} caller */
const balanceOf = (caller) => call(caller, "balance", { customer: 7 });
