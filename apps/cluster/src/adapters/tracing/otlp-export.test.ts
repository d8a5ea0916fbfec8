import { createServer, type IncomingHttpHeaders, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import type { SpanExportOptions, SpanTree } from "./index.ts";
import { openOtlpExport, QUEUED_SPANS_MAX } from "./otlp-export.ts";

const [TRACE, PARENT] = ["4bf92f3577b34da6a3ce929d0e0e4736", "00f067aa0ba902b7"];
const SAMPLED = `00-${TRACE}-${PARENT}-01`;
const SECRET = "Bearer very-secret";
const PATIENT = { timeout: 20_000 };

const tree = (name: string, children: SpanTree[] = []): SpanTree => {
  const from = Date.now();
  return { name, from, to: from + 1, isError: false, attributes: {}, events: [], children };
};

async function exporting(
  respond: (response: ServerResponse) => void,
  options: Partial<SpanExportOptions> = {},
  headers = `authorization=${encodeURIComponent(SECRET)}`,
) {
  const received: { headers: IncomingHttpHeaders; body: Buffer }[] = [];
  const server = createServer((request, response) => {
    const chunks: Buffer[] = [];
    request.on("data", (chunk: Buffer) => chunks.push(chunk));
    request.on("end", () => {
      received.push({ headers: request.headers, body: Buffer.concat(chunks) });
      respond(response);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const results: Parameters<SpanExportOptions["onExported"]>[0][] = [];
  const onQueueFull = vi.fn();
  vi.stubEnv("OTEL_EXPORTER_OTLP_HEADERS", headers);
  const spans = openOtlpExport({
    endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}/v1/traces`,
    sampleRatio: 0,
    instance: "traffic-regulator-1",
    onQueueFull,
    onExported: (result) => results.push(result),
    delayMs: 1,
    ...options,
  });
  vi.unstubAllEnvs();
  onTestFinished(async () => {
    await spans.close();
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  });
  const send = (span: SpanTree): void => spans.begin(SAMPLED, span.from)?.finish(span);
  const firstResult = () => vi.waitUntil(() => results[0], PATIENT);
  return { spans, send, received, results, firstResult, onQueueFull };
}

test("a tree is sent under the caller's span, with the operator's headers", async () => {
  const { send, received, firstResult } = await exporting((response) => response.end());
  send(tree("POST /pay", [tree("attempt")]));
  expect(await firstResult()).toMatchObject({ accepted: 2, failed: 0 });
  expect(received[0]?.headers).toMatchObject({ authorization: SECRET, "content-type": "application/x-protobuf" });
  const parts = [Buffer.from(TRACE, "hex"), Buffer.from(PARENT, "hex"), "POST /pay", "attempt", "traffic-regulator-1"];
  for (const part of parts) expect(received[0]?.body.includes(part)).toBe(true);
});

test("the caller's flag decides, and without a valid header the ratio does", async () => {
  const { spans: never } = await exporting((response) => response.end());
  const { spans: always } = await exporting((response) => response.end(), { sampleRatio: 1 });
  for (const valid of [SAMPLED, `00-${TRACE}-${PARENT}-03`, `cc-${TRACE}-${PARENT}-01-more`])
    expect(never.begin(valid, Date.now())?.traceparent).toMatch(`00-${TRACE}-`);
  expect(always.begin(`00-${TRACE}-${PARENT}-00`, Date.now())).toBeUndefined();
  const invalid = [
    ...[undefined, "", "x".repeat(9_000), SAMPLED.toUpperCase(), `${SAMPLED}-more`, `${SAMPLED}, ${SAMPLED}`],
    ...[`ff-${TRACE}-${PARENT}-01`, `00-${"0".repeat(32)}-${PARENT}-01`, `00-${TRACE}-${"0".repeat(16)}-01`],
    `cc-${TRACE}-${PARENT}-01-more, ${SAMPLED}`,
  ];
  for (const header of invalid) {
    expect(never.begin(header, Date.now())).toBeUndefined();
    expect(always.begin(header, Date.now())?.traceparent).toMatch(new RegExp(`^00-(?!${TRACE})`));
  }
});

test("a refusal is reported by its status, without the response's text", async () => {
  const { send, firstResult } = await exporting((response) => response.writeHead(401, SECRET).end(SECRET));
  send(tree("refused"));
  expect(await firstResult()).toEqual({ accepted: 0, failed: 1, cause: "HTTP status 401" });
});

test("a header that HTTP does not allow fails the export, not the process", async () => {
  const { send, firstResult } = await exporting((response) => response.end(), {}, "authorization=a%0Ab");
  send(tree("unsent"));
  expect(await firstResult()).toEqual({ accepted: 0, failed: 1, cause: "ERR_INVALID_CHAR" });
});

test("spans that the receiver rejects in a successful response count as failed", async () => {
  // partial_success { rejected_spans: 2 }
  const { send, firstResult } = await exporting((response) => response.end(Buffer.from([0x0a, 2, 0x08, 2])));
  send(tree("first", [tree("second"), tree("third")]));
  expect(await firstResult()).toMatchObject({ accepted: 1, failed: 2 });
});

test("a response without end fails at the deadline", async () => {
  const endless = (response: ServerResponse): void => {
    const timer = setInterval(() => response.write("x"), 5);
    response.on("close", () => clearInterval(timer));
  };
  const { send, firstResult } = await exporting(endless, { timeoutMs: 200 });
  send(tree("slow"));
  expect(await firstResult()).toEqual({ accepted: 0, failed: 1, cause: "timeout" });
});

test("while the receiver hangs whole traces are dropped, and afterwards the queue is free", async () => {
  const { send, results, onQueueFull } = await exporting((response) => response.end());
  // No response can arrive within this loop.
  for (let count = 0; count < QUEUED_SPANS_MAX / 2 + 7; count++) send(tree("request", [tree("attempt")]));
  expect(onQueueFull).toHaveBeenCalledTimes(7);
  const accepted = (): number => results.reduce((sum, result) => sum + result.accepted, 0);
  await vi.waitUntil(() => accepted() === QUEUED_SPANS_MAX, PATIENT);
  send(tree("later"));
  await vi.waitUntil(() => accepted() === QUEUED_SPANS_MAX + 1, PATIENT);
});

test("closing does not wait for a silent receiver", async () => {
  const { spans, send, results } = await exporting(() => undefined, { timeoutMs: 3_000, delayMs: 60_000 });
  send(tree("last"));
  await spans.close();
  expect(results).toEqual([{ accepted: 0, failed: 1, cause: "timeout" }]);
});
