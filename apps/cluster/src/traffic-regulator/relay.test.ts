import { type AdmitRequest, type KnownRegulator, problemResponse } from "@redoubt/protocol";
import type { RelayReplyMessage, RelayRequestMessage } from "@redoubt/shared";
import { afterEach, expect, test } from "vitest";
import { freePort } from "../adapters/testing/free-port.ts";
import type { ServedContract } from "../applications/served-contract.ts";
import { decodeMessage, encodeMessage } from "../runtime/wire.ts";
import type { CommonSettings } from "../server-base/component.ts";
import { ClientListener } from "./client-listener.ts";
import { deriveUserKeys } from "./end-users/user-keys.ts";
import { RelayClient, RelayServer } from "./relay.ts";

const CONTRACT = {
  contract: { operations: {} },
  openApi: {},
  validateValue: () => [],
  regulated: { operationOf: () => undefined, version: "1" },
};
const PRIMARY: KnownRegulator = {
  kind: "regulatorStatus",
  server: "primary",
  role: "primary",
  epoch: 7,
  reachesMasters: true,
  isReady: true,
  heardAt: 0,
};

const listeners: ClientListener[] = [];
afterEach(() => Promise.all(listeners.splice(0).map((listener) => listener.close())));

function listenerAt(clientPort: number, trustedProxies: string[]): ClientListener {
  const current = (): ServedContract => CONTRACT as unknown as ServedContract;
  const listener = new ClientListener({
    server: { log: undefined as never, onStop: () => undefined },
    settings: { clientAddress: "127.0.0.1", clientPort, trustedProxies } as unknown as CommonSettings,
    current,
    versions: () => [current()],
    readUserKeys: () => deriveUserKeys("test"),
    userIssuers: [],
  });
  listeners.push(listener);
  return listener;
}

/** A standby's listener in front of a primary whose core answers every operation except `hang`. */
async function regulators(trustedProxies: string[] = []) {
  const port = await freePort();
  const [standby, primary] = [listenerAt(port, trustedProxies), listenerAt(0, [])];
  const admitted: AdmitRequest[] = [];
  const abandoned: string[] = [];
  const send = (_to: string, sent: RelayRequestMessage | RelayReplyMessage): void => {
    const decoded = decodeMessage(encodeMessage(sent), "traffic-regulator", "traffic-regulator");
    if (!decoded.ok) throw new Error(decoded.reason);
    const { message } = decoded;
    if (message.kind === "relayRequest") setImmediate(() => server.take("backup", message, true));
    else if (message.kind === "relayReply") setImmediate(() => client.take(message));
  };
  const client: RelayClient = new RelayClient(send, (exchange, answer) => standby.respond(exchange, answer));
  const server: RelayServer = new RelayServer(send, primary);
  for (const listener of [standby, primary]) listener.useRelay(client, server);
  primary.serve({
    admit(request) {
      admitted.push(request);
      const answer = { status: 200, headers: { "redoubt-request-id": "abc" }, bodyText: request.inputText };
      if (request.operation !== "hang") primary.respond(request.exchange, answer);
    },
    lookUp: ({ exchange }) => primary.respond(exchange, problemResponse("unknown-request")),
    abandon: (exchange) => abandoned.push(exchange),
    clientOf: () => undefined,
    isReady: () => true,
  });
  await standby.open();
  client.follow(PRIMARY);
  const url = `http://127.0.0.1:${port}`;
  const call = (operation: string, headers: Record<string, string> = {}) =>
    fetch(`${url}/v1/operations/${operation}`, {
      method: "POST",
      headers: { "content-type": "application/json", ...headers },
      body: '{"amount":5}',
    });
  const readiness = async () => (await fetch(`${url}/readyz`)).status;
  return { standby, primary, client, server, admitted, abandoned, url, call, readiness };
}

test("a standby relays requests and replies, and is ready while the primary is", async () => {
  const { call, admitted, url, readiness, client, server } = await regulators();
  const response = await call("pay", { "idempotency-key": "k1", authorization: "Bearer key" });
  expect([response.status, response.headers.get("redoubt-request-id")]).toEqual([200, "abc"]);
  expect(await response.json()).toEqual({ amount: 5 });
  expect(admitted).toMatchObject([
    { operation: "pay", key: "k1", credentialDigest: expect.stringMatching(/^\w{64}$/) },
  ]);
  expect(await (await fetch(`${url}/v1/requests/${"a".repeat(64)}`)).text()).toContain("unknown-request");
  expect(server.isIdle).toBe(true);
  expect(await readiness()).toBe(200);
  client.follow({ ...PRIMARY, isReady: false });
  expect(await readiness()).toBe(503);
});

test.each([
  { proxies: [], address: "127.0.0.1" },
  { proxies: ["127.0.0.1"], address: "192.0.2.7" },
])("the primary gets the address $address if the trusted proxies are $proxies", async ({ proxies, address }) => {
  const { call, admitted } = await regulators(proxies);
  await call("pay", { "x-forwarded-for": "192.0.2.7" });
  expect(admitted).toMatchObject([{ address }]);
});

test("when the primary is lost, waiting clients get an unknown outcome and new ones 503", async () => {
  const { call, admitted, client, readiness } = await regulators();
  const waiting = call("hang");
  await expect.poll(() => admitted.length).toBe(1);
  client.follow(undefined);
  expect(await (await waiting).json()).toMatchObject({ status: 504, type: expect.stringContaining("outcome-unknown") });
  const refused = await call("pay");
  expect([refused.status, refused.headers.get("retry-after"), await readiness()]).toEqual([503, "1", 503]);
  expect(admitted).toHaveLength(1);
});

test("a primary that is cut off admits nothing", async () => {
  const { call, admitted, primary } = await regulators();
  primary.isSuspended = true;
  expect([(await call("pay")).status, primary.isReady(), admitted]).toEqual([503, false, []]);
});

test("during a planned handover requests wait for the next primary", async () => {
  const { call, admitted, standby, client, readiness } = await regulators();
  standby.hold();
  client.follow({ ...PRIMARY, role: "leaving" });
  const waiting = call("pay");
  expect([await readiness(), await readiness(), admitted]).toEqual([503, 503, []]);
  client.follow({ ...PRIMARY, epoch: 8 });
  standby.flushIfReady();
  expect((await waiting).status).toBe(200);
});

test("the primary forgets a relayed request whose client has gone", async () => {
  const { standby, admitted, abandoned, server } = await regulators();
  standby.admit({ exchange: "exchange-1", address: "192.0.2.7", operation: "hang", inputText: "{}" });
  await expect.poll(() => server.isIdle).toBe(false);
  standby.abandon("exchange-1");
  await expect.poll(() => abandoned).toEqual([admitted[0]?.exchange]);
  expect(server.isIdle).toBe(true);
});
