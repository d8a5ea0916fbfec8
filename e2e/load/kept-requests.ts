/** Checks for the tests that move a cluster's data: it still has the bank's requests. */
import { expect } from "vitest";
import { type Caller, callUntilAnswered } from "../harness/http.ts";
import type { HostCluster } from "../harness/namespaces/host-cluster.ts";
import type { Host } from "../harness/namespaces/host.ts";
import { until } from "../harness/wait.ts";
import type { Asked } from "./bank.ts";

const AT_ONCE = 10;
const EQUAL_LIMIT_MS = 60_000;

/** A client on the host itself, past the load balancer. */
export const directCaller = async ({ caller, network }: HostCluster, host: Host): Promise<Caller> => ({
  key: caller.key,
  url: `http://127.0.0.1:${await host.forward(network.portBase)}`,
});

/** Sends each request again with its idempotency key. */
export async function repeatAll(caller: Caller, asked: readonly Asked[]) {
  const repeat = ({ key, operation, input }: Asked) =>
    callUntilAnswered(caller, operation, input, { idempotencyKey: key });
  const replies = [];
  for (let from = 0; from < asked.length; from += AT_ONCE)
    replies.push(...(await Promise.all(asked.slice(from, from + AT_ONCE).map(repeat))));
  expect(replies.filter(({ status }) => status !== 200)).toEqual([]);
  return replies;
}

/** Each request gets its first reply again, without running. */
export async function expectReplayed(caller: Caller, asked: readonly Asked[]): Promise<void> {
  const replies = await repeatAll(caller, asked);
  expect(replies.map(({ text, headers }) => [text, headers["idempotent-replayed"]])).toEqual(
    asked.map(({ reply }) => [reply?.text, "true"]),
  );
}

export async function expectEqualMasters(host: Host): Promise<void> {
  type Comparison = { equal: boolean; masters: { reachable: boolean }[] };
  const compare = () => host.redoubt<Comparison>("state", "master", "compare");
  const { equal, masters } = await until("the masters' databases are equal", EQUAL_LIMIT_MS, compare);
  expect([equal, masters.map(({ reachable }) => reachable)]).toEqual([true, [true, true, true]]);
}
