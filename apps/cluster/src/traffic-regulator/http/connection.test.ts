/** How connections close, what they may buffer, and which errors clients get when the transport fails. */
import { spawnSync } from "node:child_process";
import { type AddressInfo, connect, createServer, type Server } from "node:net";
import { createClient } from "@redoubt/client";
import { afterEach, expect, test } from "vitest";
import { seededRandom } from "../../adapters/testing/crash-test-payload.ts";
import { type BankListener, openBankListener } from "./bank-listener.test-support.ts";
import { RawClient } from "./raw-client.test-support.ts";

const opened: { close(): unknown }[] = [];
afterEach(async () => {
  for (const each of opened.splice(0).reverse()) await each.close();
});

async function openListener(...options: Parameters<typeof openBankListener>): Promise<BankListener> {
  const listener = await openBankListener(...options);
  opened.push(listener.api);
  return listener;
}

function dial(listener: BankListener): RawClient {
  const client = new RawClient(listener.api.port);
  opened.push(client);
  return client;
}

const head = (length: number, fields = ""): string =>
  `POST /v1/operations/transfer HTTP/1.1\r\nHost: bank\r\nContent-Type: application/json\r\n${fields}Content-Length: ${length}\r\n\r\n`;
const pay = (amount: number): string => {
  const body = JSON.stringify({ amount });
  return head(body.length) + body;
};
const HEALTH = "GET /healthz HTTP/1.1\r\nHost: bank\r\n\r\n";

test("a client that sends 20 MB before it reads gets its 413", async () => {
  const client = dial(await openListener());
  client.send(head(20_000_000));
  expect(await client.sendAll(Buffer.alloc(20_000_000, "x"))).toBeFalsy();
  const answer = await client.read();
  expect(answer).toMatchObject({ status: 413, headers: { connection: "close" } });
  expect(answer?.body).toContain("262144 bytes");
  expect(await client.readRest()).toBe("");
});

test("a closing server reports the outcome of an admitted transfer as unknown", async () => {
  const listener = await openListener();
  const [waiting, unfinished, idle] = [dial(listener), dial(listener), dial(listener)];
  const isHeld = new Promise<void>((resolve) => {
    listener.hold = () => resolve();
  });
  idle.send(HEALTH);
  await idle.read();
  unfinished.send(head(100));
  unfinished.send(HEALTH.slice(0, 10));
  waiting.send(pay(1));
  await isHeld;
  const closed = listener.api.close();
  expect(await waiting.read()).toMatchObject({ status: 504, headers: { connection: "close", "retry-after": "1" } });
  expect(await unfinished.read()).toMatchObject({ status: 503, headers: { connection: "close" } });
  expect(await idle.readRest()).toBe("");
  for (const client of [waiting, unfinished, idle]) client.close();
  await closed;
  expect(listener.paid).toEqual([1]);
});

test("a half-closed client gets its response even after a long wait", async () => {
  const listener = await openListener();
  const client = dial(listener);
  const held = new Promise<() => void>((resolve) => {
    listener.hold = resolve;
  });
  client.send(pay(1));
  client.end();
  const answer = await held;
  // Meanwhile the server has made sure that it is still there.
  expect(await client.read()).toMatchObject({ status: 100 });
  expect(await client.read()).toMatchObject({ status: 100 });
  answer();
  expect(await client.read()).toMatchObject({ status: 200, body: '{"paid":1}' });
  expect(await client.readRest()).toBe("");
});

test("a connection beyond the limit gets an error response", async () => {
  const listener = await openListener({ limits: { connectionsMax: 1 } });
  const [first, second] = [dial(listener), dial(listener)];
  first.send(HEALTH);
  expect(await first.read()).toMatchObject({ status: 200 });
  second.send(pay(1));
  expect(await second.read()).toMatchObject({ status: 503, headers: { "retry-after": "1" } });
  expect(listener.paid).toEqual([]);
});

test("a thousand clients can connect while the regulator is busy", async () => {
  const { api } = await openListener();
  const clients = `let left = 1000;
    for (let count = left; count > 0; count--) net.connect(${api.port}, "127.0.0.1", () => --left || process.exit());`;
  // This process accepts no connection until that one has exited.
  expect(spawnSync(process.execPath, ["-e", clients], { timeout: 10_000 }).status).toBe(0);
});

test("incomplete requests share a memory limit, and release their part when they close", async () => {
  const listener = await openListener({ limits: { heldBytesMax: 10_000 } });
  const [first, second] = [dial(listener), dial(listener)];
  first.send(head(9_000) + "x".repeat(8_000));
  second.send(head(9_000) + "x".repeat(8_000));
  const refused = await Promise.race([first.read(), second.read()]);
  expect(refused).toMatchObject({ status: 503 });
  first.close();
  second.close();
  const third = dial(listener);
  third.send(pay(3));
  expect(await third.read()).toMatchObject({ status: 200, body: '{"paid":3}' });
});

test("unread responses do not pile up, and all arrive once the client reads", async () => {
  const openApi = { description: "x".repeat(100_000) };
  const listener = await openListener({ openApi });
  const socket = connect(listener.api.port, "127.0.0.1");
  opened.push({ close: () => socket.destroy() });
  const count = 1_000;
  socket.pause();
  const before = process.memoryUsage().external + process.memoryUsage().heapUsed;
  await new Promise((sent) => socket.write("GET /v1/openapi.json HTTP/1.1\r\nHost: bank\r\n\r\n".repeat(count), sent));
  // The answer to another client comes after the server has had its turn with the first.
  const other = dial(listener);
  other.send(HEALTH);
  await other.read();
  const grown = process.memoryUsage().external + process.memoryUsage().heapUsed - before;
  expect(grown).toBeLessThan((count * 100_000) / 2);
  let bytes = 0;
  await new Promise<void>((resolve) => {
    socket.on("data", (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes > count * 100_000) resolve();
    });
    socket.resume();
  });
});

test("a client that reads no response, and one that never finishes its header, are disconnected", async () => {
  const limits = { answerTimeoutMs: 200, keepAliveMs: 100, headersTimeoutMs: 200 };
  const listener = await openListener({ limits, openApi: { description: "x".repeat(100_000) } });
  const [silent, deaf] = [dial(listener), connect(listener.api.port, "127.0.0.1")];
  silent.send("GET /healthz HTTP/1.1\r\n");
  deaf.pause();
  deaf.write("GET /v1/openapi.json HTTP/1.1\r\nHost: bank\r\n\r\n".repeat(1_000));
  const closed = new Promise((resolve) => deaf.on("error", resolve).on("close", resolve));
  expect(await silent.read()).toMatchObject({ status: 408 });
  // A socket that does not read detects the close only by writing.
  const writing = setInterval(() => deaf.write("x"), 50);
  await closed;
  clearInterval(writing);
});

/** A proxy that breaks connections after a random number of bytes: in a request, between requests or in a response. */
async function openBadLine(port: number, random: () => number): Promise<{ url: string; broken: () => number }> {
  let broken = 0;
  const server: Server = createServer((client) => {
    const line = connect(port, "127.0.0.1");
    let left = Math.floor(random() * 4_000);
    const pass = (from: typeof client, to: typeof client): void => {
      from.on("data", (bytes: Buffer) => {
        to.write(bytes.subarray(0, Math.min(bytes.length, left)));
        left -= bytes.length;
        if (left > 0) return;
        broken++;
        client.destroy();
        // Bytes already in transit to the server still arrive.
        line.end();
      });
      from.on("error", () => undefined).on("close", () => to.end());
    };
    pass(client, line);
    pass(line, client);
  });
  await new Promise<void>((listening) => server.listen(0, "127.0.0.1", listening));
  opened.push({ close: () => new Promise((closed) => server.close(closed)) });
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, broken: () => broken };
}

test("over a connection that breaks anywhere, retries with one key pay once and get the true outcome", async () => {
  const listener = await openListener();
  const line = await openBadLine(listener.api.port, seededRandom(7));
  const client = createClient({ url: line.url, key: "key", connectionsMax: 8 });
  opened.push(client);
  const amounts = Array.from({ length: 200 }, (_, index) => index);
  const outcomes = await Promise.all(
    amounts.map((amount) => client.call("transfer", { amount }, { deadlineMs: 60_000 })),
  );
  expect(outcomes.map((outcome) => outcome.kind === "answer" && outcome.body)).toEqual(
    amounts.map((paid) => ({ paid })),
  );
  expect([...listener.paid].sort((left, right) => left - right)).toEqual(amounts);
  expect(line.broken()).toBeGreaterThan(20);
  expect(outcomes.some((outcome) => outcome.kind === "answer" && outcome.replayed)).toBe(true);
});
