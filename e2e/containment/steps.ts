/** What the checks on e2e/applications/frail share. */
import { strict as assert } from "node:assert";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import type { Cluster } from "../harness/cluster.ts";
import { type Caller, callUntilAnswered, type Json } from "../harness/http.ts";
import { isAlive } from "../harness/processes.ts";
import { until } from "../harness/wait.ts";

const LIMIT_MS = 60_000;
export const FRAIL = ["--app", `${projectRoot}/e2e/applications/frail`, "--drills"];

/** A client that has sent one harmless request. */
export async function newCaller(cluster: Cluster, name: string, localAddress?: string): Promise<Caller> {
  const caller = await cluster.addClient(name);
  await callUntilAnswered(caller, "look", { counter: 1 }, { deadlineMs: LIMIT_MS });
  return { ...caller, localAddress };
}

/** Adds to twenty counters at once. Each request must succeed. */
export async function addTwenty(caller: Caller, first: number, deadlineMs: number): Promise<void> {
  const add = (_: unknown, at: number) =>
    callUntilAnswered(caller, "add", { counter: first + at, amount: 1 }, { deadlineMs });
  for (const { status, text } of await Promise.all(Array.from({ length: 20 }, add))) assert.equal(status, 200, text);
}

export async function freezeLeaseHolder(cluster: Cluster) {
  const { name, pid } = await cluster.server(({ role }) => role === "lease holder");
  process.kill(pid, "SIGSTOP");
  const replaced = (limitMs: number) =>
    cluster.server((now) => now.name === name && now.pid !== pid && !isAlive(pid), limitMs);
  return { name, replaced };
}

/** Skips the later events of that kind, which convict or exonerate a server that was discarded before. */
export const discardAfter = (cluster: Cluster, since: number) =>
  until("a discarded server", 20_000, async () =>
    (await cluster.events())
      .filter((event) => event.kind === "server.discarded")
      .find(({ at, verdict }) => verdict === "suspected" && Date.parse(at) >= since),
  );

/** The last attribution of a request in L1. The regulator notifies the manager shortly after it answers the client. */
export async function attributionOf(cluster: Cluster, requestId: string, limitMs = 10_000): Promise<Json> {
  const { log, attributions } = await until("the evidence", limitMs, async () => {
    const shown = await cluster.api.requests.show.query({ requestId });
    return shown.attributions.length > 0 && shown;
  });
  assert.equal(log, "L1");
  return attributions.at(-1);
}

/** Replaces every execution server with one that runs the scene's code until the cluster stops. */
export async function setScene(cluster: Cluster, drill: "S1" | "S2"): Promise<void> {
  const pids = async () =>
    (await cluster.servers("execution-server")).flatMap(({ state, pid }) => (state === "up" && pid ? [pid] : []));
  const before = await pids();
  await cluster.api.drills.start.mutate({ drill });
  await until("every execution server is replaced", LIMIT_MS, async () => {
    const now = await pids();
    return now.length >= before.length && now.every((pid) => !before.includes(pid));
  });
}
