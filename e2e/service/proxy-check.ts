/** Behind a trusted proxy, a block applies to the address that the proxy saw, whatever headers the client sends. */
import { strict as assert } from "node:assert";
import { join } from "node:path";
import { beforeAll, describe, expect } from "vitest";
import { call, type Caller, send } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { check } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { attack, reworded } from "../support/attack.ts";
import { startProxy } from "../support/client-proxy.ts";

const [ATTACKER, OTHER, LIAR] = ["127.9.1.7", "127.9.1.8", "127.9.1.9"];
const SHARED = "127.9.1.10";
const PROXY = "127.0.0.1";
/** The cluster leaves the last of its 100 ports free. */
const PROXY_PORT_OFFSET = 99;
const ANSWER_LIMIT_MS = 20_000;

/** The `redoubt up` flags that this check needs, besides `NO_PATTERNS`. */
export const PROXY_FLAGS = ["--trust-proxy", PROXY];

export function checkProxy(cluster: LocalCluster, caller: Caller) {
  describe("trusted proxy", () => {
    let proxy: Awaited<ReturnType<typeof startProxy>>;
    let through: Caller;
    beforeAll(async () => {
      const port = cluster.portBase + PROXY_PORT_OFFSET;
      proxy = await startProxy({ folder: join(cluster.data, "proxy"), port, service: caller.url });
      through = { ...caller, url: proxy.url, secure: proxy.secure };
      return () => proxy.stop();
    });
    const served = check("a client behind the proxy is served", async () => {
      const reply = await until("an answer", ANSWER_LIMIT_MS, () => balanceOf({ ...through, localAddress: OTHER }));
      expect(reply.status, reply.text).toBe(200);
      return proxy.what;
    });
    const attacked = check("an attack blocks the sender's address, not a forged one", [served], async () => {
      const attacker = { ...through, key: (await cluster.addClient("trudy")).key, localAddress: ATTACKER };
      const options = { body: reworded("trudy"), headers: { "x-forwarded-for": OTHER }, limitMs: ANSWER_LIMIT_MS };
      const reply = await send(attacker, "/v1/operations/import-statement", options);
      expect(reply.status, reply.text).toBe(403);
      const hosts = await cluster.redoubt("block");
      const blocked = JSON.stringify(hosts);
      assert.ok(blocked.includes(ATTACKER), blocked);
      assert.ok(!blocked.includes(OTHER) && !blocked.includes(`"${PROXY}"`), blocked);
    });
    check("other clients are served, and the blocked address is not", [attacked], async () => {
      expect((await balanceOf({ ...through, localAddress: OTHER })).status).toBe(200);
      expect((await balanceOf({ ...through, localAddress: ATTACKER })).status).toBe(403);
    });
    check("an address that another client uses, such as an untrusted proxy's, is not blocked", [attacked], async () => {
      const neighbour = { ...caller, localAddress: SHARED };
      expect((await balanceOf(neighbour)).status).toBe(200);
      const reply = await attack(cluster, {
        client: "eve",
        address: SHARED,
        body: reworded("Behind a proxy"),
      });
      expect(reply.status, reply.text).toBe(403);
      expect((await balanceOf(neighbour)).status).toBe(200);
      const text = await until(
        "an incident",
        ANSWER_LIMIT_MS,
        async () => (await cluster.incidents()).find(({ subject }) => subject === SHARED)?.timeline[0]?.text,
      );
      expect(text).toMatch(/--trust-proxy/);
    });
    check("forwarding headers from an untrusted address are ignored", [attacked], async () => {
      const headers = { "x-forwarded-for": ATTACKER, forwarded: `for=${ATTACKER}` };
      const body = '{"customer":7}';
      const reply = await send({ ...caller, localAddress: LIAR }, "/v1/operations/balance", { body, headers });
      expect(reply.status, reply.text).toBe(200);
    });
  });
}

const balanceOf = (caller: Caller) => call(caller, "balance", { customer: 7 });
