/** A reply leaves before the masters have verified its change, and a program can ask about it sooner than that. */
import { expect } from "vitest";
import { callUntilAnswered } from "../harness/http.ts";
import { check, useCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";

const ROUNDS = 10;
const LIMIT_MS = 60_000;
const cluster = useCluster([], "recent");

async function deposit(): Promise<string> {
  const { headers } = await callUntilAnswered(cluster.caller, "deposit", {
    customer: 1,
    account: "savings",
    amount: 1,
  });
  return String(headers["redoubt-request-id"]);
}

async function finished(started: Promise<{ id: number }>) {
  const { id } = await started;
  const probe = async () => {
    const repair = await cluster.api.repairs.show.query({ id });
    return !["planning", "applying"].includes(repair.state) && repair;
  };
  return until(`the end of repair ${id}`, LIMIT_MS, probe, 1);
}

check("a search finds a request that has just been answered", async () => {
  for (let round = 0; round < ROUNDS; round++) {
    const requestId = await deposit();
    const filter = round % 2 === 0 ? { requestId } : { requestId, until: new Date().toISOString() };
    expect((await cluster.api.history.search.query({ filter })).changes).toHaveLength(1);
  }
});

check("a request can be removed at once, and the plan to undo that at once is complete", async () => {
  const { plan, applyPlan, undo } = cluster.api.repairs;
  const complete = { notice: null, counts: { objects: 1 } };
  for (let round = 0; round < ROUNDS; round++) {
    const { id, ...planned } = await finished(plan.mutate({ selection: { requestIds: [await deposit()] } }));
    expect(planned).toMatchObject(complete);
    await finished(applyPlan.mutate({ id, reason: "a test" }));
    expect(await finished(undo.mutate({ id }))).toMatchObject(complete);
  }
});

check("the state explorer shows a change as soon as the masters have verified it", async () => {
  const { history, state } = cluster.api;
  const object = "account/1";
  const newestRequests = [
    async () => (await state.list.query({ prefix: object }))[0]?.head.requestId,
    async () => (await state.show.query({ object, limit: 1 })).versions[0]?.requestId,
    async () => (await state.versions.query({ status: "verified", limit: 1 })).versions[0]?.requestId,
  ];
  for (let round = 0; round < ROUNDS; round++)
    for (const newestRequest of newestRequests) {
      const requestId = await deposit();
      // The search waits for the masters' decision.
      expect((await history.search.query({ filter: { requestId } })).changes).toHaveLength(1);
      expect(await newestRequest()).toBe(requestId);
    }
});
