import { expect, it } from "vitest";
import { deposit, Server } from "./server.test-support.ts";

/** Returns whether the account had to be fetched. */
function begin(server: Server, account: number, key: string): boolean {
  server.dispatch(deposit(account, key));
  const hasFetched = server.sent("state-replica", "fetch").length > 0;
  server.answerFetches();
  return hasFetched;
}

function failOnManyAccounts(server: Server): void {
  for (let account = 100; account < 200; account++) {
    begin(server, account, "fails");
    server.step({
      kind: "failed",
      execution: server.last(),
      reason: "thrown",
      detail: "",
      alsoInside: [],
      now: 0,
      wall: 0,
    });
  }
}

it("evicts the oldest objects even if no request commits", () => {
  const server = new Server(undefined, { cacheBytes: 2_000 });
  failOnManyAccounts(server);
  expect([begin(server, 199, "again"), begin(server, 100, "again")]).toEqual([false, true]);
});

it("keeps the objects of unacknowledged batches, of the open batch and of running requests", () => {
  const server = new Server(undefined, { cacheBytes: 2_000 });
  begin(server, 1, "sent");
  server.finish(server.last(), { "account/1": 1 });
  begin(server, 2, "running");
  const running = server.last();
  begin(server, 3, "open");
  server.finish(server.last(), { "account/3": 1 });
  failOnManyAccounts(server);
  expect(server.changes()).toHaveLength(1);
  server.finish(running, { "account/2": 1 });
  expect(server.changes()).toHaveLength(3);
  expect([begin(server, 1, "again"), begin(server, 3, "again")]).toEqual([false, false]);
});
