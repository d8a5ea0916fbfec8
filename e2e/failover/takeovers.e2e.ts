/**
 * Failover of the traffic regulator. The primary is killed repeatedly under load, and its standby takes over the address. No write is lost
 * or duplicated, and blocks and signatures survive. Then the standby is removed and added again. E2E_ATTEMPTS sets the number of kills.
 */
import { strict as assert } from "node:assert";
import { beforeAll, expect } from "vitest";
import { type Caller, callUntilAnswered } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { after, check, checkShutdown, countFrom, type Need, step, useCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { recordedLoad } from "../load/recorded-load.ts";
import { checkAttack } from "../service/attack-check.ts";
import { attack } from "../support/attack.ts";

const CUSTOMERS = { first: 401, last: 450 };
const OWN_CUSTOMER = 460;
const LOADED_LIMIT_MS = 60_000;
/** An idle machine needs less than 3 s; a busy one can take several times as long. */
const P99_LIMIT_MS = 12_000;
const RATE_PER_SECOND = 50;

const takeovers = countFrom("E2E_ATTEMPTS", 30);

function checkTakeovers(cluster: LocalCluster, caller: Caller, loaded: Need) {
  return check(
    `the backup takes over after each of ${takeovers} kills of the primary regulator`,
    [loaded],
    async () => {
      const times: number[] = [];
      const primaries = new Set();
      for (let turn = 0; turn < takeovers; turn++) {
        const primary = await cluster.primary("traffic-regulator", 2);
        primaries.add(primary.name);
        const earlier = { customer: OWN_CUSTOMER + 2, account: "checking", amount: 1 };
        const repeat = () => callUntilAnswered(caller, "deposit", earlier, { idempotencyKey: `before-${turn}` });
        const original = await repeat();
        process.kill(primary.pid, "SIGKILL");
        const killedAtMs = performance.now();
        const input = { customer: OWN_CUSTOMER, account: "checking", amount: 1 };
        const { status, text } = await callUntilAnswered(caller, "deposit", input, { deadlineMs: LOADED_LIMIT_MS });
        expect(status, text).toBe(200);
        times.push(Math.round(performance.now() - killedAtMs));
        const retry = await repeat();
        expect([retry.status, retry.text, retry.headers["idempotent-replayed"]]).toStrictEqual([
          200,
          original.text,
          "true",
        ]);
      }
      expect(primaries.size, "both have served").toBe(2);
      times.sort((one, other) => one - other);
      const at = (share: number) => times[Math.ceil(share * times.length) - 1] as number;
      assert.ok(at(0.99) <= P99_LIMIT_MS, `p99 is ${at(0.99)} ms`);
      return `to the next verified reply p50 ${at(0.5)} ms, p99 ${at(0.99)} ms`;
    },
  );
}

/** @param needs the attack and the failovers */
function checkMemory(cluster: LocalCluster, needs: Need[]) {
  check("the attacker is still blocked, and its request is refused from any client", needs, async () => {
    const reply = await attack(cluster, { client: "trudy", address: "127.9.0.21" });
    expect(reply.status, reply.text).toBe(403);
    // The regulator notifies the manager after it has answered.
    await until("trudy's request in the quarantine", LOADED_LIMIT_MS, async () =>
      (await cluster.quarantine()).find(({ client, reason }) => client === "trudy" && reason === "signature"),
    );
    const hosts = await cluster.redoubt("block");
    assert.ok(JSON.stringify(hosts).includes("mallory"), JSON.stringify(hosts));
  });
}

const cluster = useCluster(["--degree", "traffic-regulator=2"]);
const { caller } = cluster;
beforeAll(async () => {
  await cluster.primary("traffic-regulator", 2);
});

const attacked = checkAttack(cluster, caller);
const { load, loadStarted, checkHistory } = recordedLoad(cluster, {
  ...CUSTOMERS,
  callers: 10,
  ratePerSecond: RATE_PER_SECOND,
});
const loaded = step([loadStarted], () => load.answers(100, LOADED_LIMIT_MS));
const failedOver = checkTakeovers(cluster, caller, loaded);
checkMemory(cluster, [attacked, after([failedOver])]);
const resized = check("regulators go from 2 to 1 and back under load", [loaded], async () => {
  await cluster.primary("traffic-regulator", 2);
  for (const count of [1, 2]) {
    await cluster.redoubt("degree", "apply", "traffic-regulator", "--count", String(count));
    await cluster.primary("traffic-regulator", count);
    await load.answers(20, LOADED_LIMIT_MS);
  }
});
checkHistory([failedOver, resized]);
check("the deposit sent during each failover counts once", [after([failedOver])], async () => {
  const { json } = await callUntilAnswered(caller, "balance", { customer: OWN_CUSTOMER });
  const { json: other } = await callUntilAnswered(caller, "balance", { customer: OWN_CUSTOMER + 1 });
  expect(json.checking - other.checking).toBe(takeovers);
});
checkShutdown(cluster);
