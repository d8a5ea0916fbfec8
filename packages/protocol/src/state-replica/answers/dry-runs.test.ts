import { type ChangeRecord, DRY_RUN_VALUES_MAX, dryRunId } from "@redoubt/shared";
import { expect, test } from "vitest";
import { issueTicket } from "../../digests.ts";
import { dryRunResultOf } from "../../dry-run-result.ts";
import { shadowRunName } from "../../shadow-run-name.ts";
import { nodeHasher } from "../../testing/hasher.test-support.ts";
import { EXECUTION_SERVER, genesisOrder, keyOf, ToyHolder } from "../../testing/toy.test-support.ts";
import { readyMember } from "../member.test-support.ts";

function dryRun(withResult: boolean): ChangeRecord {
  const { ticket, input } = genesisOrder(["account/1"]);
  const body = { ...ticket.body, requestId: dryRunId("a".repeat(32), withResult) };
  const order = { ticket: issueTicket(nodeHasher, body, keyOf), input };
  return new ToyHolder().change(order, { "account/1": 100 });
}

test("the lease holder cannot commit a change with the ticket of a dry run", () => {
  const member = readyMember();
  member.change(dryRun(false));
  expect(member.refusals()).toEqual(["lease"]);
  expect(member.accepted()).toEqual([]);
});

test.each([true, false])("a verdict has the reply and the writes only on request (%s)", (withResult) => {
  const member = readyMember();
  const record = dryRun(withResult);
  member.receive(EXECUTION_SERVER, { kind: "shadowResult", run: shadowRunName(record.ticket.body), record });
  const writes = [{ object: "account/1", before: null, after: "100" }];
  expect(member.sent("traffic-regulator", "shadowVerdict").map(({ result }) => result)).toEqual([
    withResult ? { reply: record.reply, writes, omittedWrites: 0, reads: record.reads } : undefined,
  ]);
  expect(member.accepted()).toEqual([]);
});

test("writes beyond the limit are counted", () => {
  const large = { object: "a", before: null, after: "x".repeat(DRY_RUN_VALUES_MAX * 0.6) };
  const small = { object: "b", before: "1", after: "2" };
  const { writes, omittedWrites } = dryRunResultOf({ reply: "", writes: [large, large, small] }, []);
  expect([writes.map(({ object }) => object), omittedWrites]).toEqual([["a", "b"], 1]);
});
