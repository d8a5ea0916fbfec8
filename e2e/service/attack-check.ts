/** A second client sends a crafted request. It is rejected, changes nothing and is quarantined; the client and its address are blocked. */
import { expect } from "vitest";
import { call, type Caller, type Json, send } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { check, type Need } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { balance } from "../load/bank.ts";
import { craftedBody } from "../support/attack.ts";

const ATTACKER_ADDRESS = "127.9.0.7";
const CUSTOMERS = [1, 2, 7, 8, 11];
const REJECTION_LIMIT_MS = 20_000;

/**
 * @param caller the first client
 * @returns after which the request is in L1
 */
export function checkAttack(cluster: LocalCluster, caller: Caller): Need {
  const balances = () => Promise.all(CUSTOMERS.map((customer) => balance(caller, customer)));
  let before: unknown;
  let attacker: Caller;
  const rejected = check("a crafted import-statement by a second client is rejected with 403", async () => {
    before = await balances();
    const value = await cluster.redoubt("client", "add", "mallory");
    attacker = { url: caller.url, key: value.key, localAddress: ATTACKER_ADDRESS };
    const options = { body: craftedBody, headers: { "idempotency-key": "attack" }, limitMs: REJECTION_LIMIT_MS };
    const reply = await until("a definite answer", REJECTION_LIMIT_MS, async () => {
      const answer = await send(attacker, "/v1/operations/import-statement", options);
      return answer.status === 401 || answer.status === 504 ? undefined : answer;
    });
    expect(reply.status, reply.text).toBe(403);
  });
  check("no balance has changed", [rejected], async () => expect(await balances()).toStrictEqual(before));
  const quarantined = check("the request is in L1 with the acceptance check that it failed", [rejected], async () => {
    const entry = await until("an entry in L1", 5_000, async () => {
      const value = await cluster.redoubt("quarantine", "list");
      return value.find(({ operation, client }: Json) => operation === "import-statement" && client === "mallory");
    });
    expect(Object.keys(entry).sort().join()).toBe("at,check,client,host,operation,reason,requestId,state");
    expect(entry.host).toBe(ATTACKER_ADDRESS);
    expect(entry.requestId).toMatch(/^[0-9a-f]{64}$/);
    // The exploit creates money.
    expect(entry.check).toBe("conserves");
    return `${entry.reason}: ${entry.check}`;
  });
  check("the client that sent it is blocked from every address", [rejected], async () => {
    const reply = await call({ ...attacker, localAddress: "127.9.0.8" }, "balance", { customer: 7 });
    expect(reply.status, reply.text).toBe(403);
  });
  check("the address it came from is blocked for every client", [rejected], async () => {
    const reply = await call({ ...caller, localAddress: ATTACKER_ADDRESS }, "balance", { customer: 7 });
    expect(reply.status, reply.text).toBe(403);
  });
  check("the first client is served from another address", [rejected], async () => {
    const reply = await call({ ...caller, localAddress: "127.9.0.9" }, "balance", { customer: 7 });
    expect(reply.status, reply.text).toBe(200);
  });
  return quarantined;
}
