import { problemResponse } from "@redoubt/protocol";
import { expect, test } from "vitest";
import type { Answer } from "./http/index.ts";
import { OperationCounts } from "./operation-counts.ts";

const MINUTE_MS = 60_000;
const answer = (status: number): Answer => ({ status, headers: {}, bodyText: "{}" });

function call(counts: OperationCounts, operation: string, response: Answer, at: number, tookMs = 1): void {
  counts.begin("exchange", operation, at);
  counts.end("exchange", response, at + tookMs);
}

test("operations are listed busiest first, and neither errors nor attacks affect the latency", () => {
  const counts = new OperationCounts(0);
  call(counts, "balance", answer(503), 0, 9_000);
  for (const response of [answer(200), answer(422), answer(500), problemResponse("rejected")])
    call(counts, "transfer", response, 0, response.status === 200 ? 100 : 5_000);
  const [transfer, balance] = counts.report(10_000).operations;
  expect(transfer).toMatchObject({
    operation: "transfer",
    requests: 4,
    requestsPerSecond: 0.4,
    clientErrors: 1,
    serverErrors: 1,
  });
  expect(Math.abs((transfer?.p99Ms ?? 0) - 100)).toBeLessThan(10);
  expect(balance).toMatchObject({ operation: "balance", serverErrors: 1, p50Ms: null });
});

test("responses are forgotten after 15 minutes, and so are requests without one", () => {
  const counts = new OperationCounts(0);
  call(counts, "old", answer(200), 0);
  counts.begin("lost", "old", 0);
  call(counts, "new", answer(200), 2 * MINUTE_MS);
  counts.begin("abandoned", "new", 2 * MINUTE_MS);
  counts.abandon("abandoned");
  expect(counts.report(14 * MINUTE_MS).operations).toHaveLength(2);
  expect(counts.report(15 * MINUTE_MS)).toMatchObject({ seconds: 14 * 60, operations: [{ operation: "new" }] });
  for (const exchange of ["lost", "abandoned"]) counts.end(exchange, answer(200), 15 * MINUTE_MS);
  expect(counts.report(15 * MINUTE_MS).operations).toMatchObject([{ operation: "new", requests: 1 }]);
});
