import { createServer } from "node:net";
import { problemResponse } from "@redoubt/protocol";
import { afterEach, describe, expect, test } from "vitest";
import { freePort } from "../adapters/testing/free-port.ts";
import type { ServedContract } from "../applications/served-contract.ts";
import type { CommonSettings } from "../server-base/component.ts";
import { ClientListener, type Primary } from "./client-listener.ts";
import { deriveUserKeys } from "./end-users/user-keys.ts";

const CONTRACT = {
  contract: { operations: {} },
  openApi: {},
  validateValue: () => [],
  regulated: { operationOf: () => undefined, version: "1" },
};

const listeners: ClientListener[] = [];
afterEach(() => Promise.all(listeners.splice(0).map((listener) => listener.close())));

function listenerAt(clientPort: number, clientAddress = "127.0.0.1"): ClientListener {
  const settings = { clientAddress, clientPort, trustedProxies: [], clientTls: undefined } as unknown as CommonSettings;
  const current = (): ServedContract => CONTRACT as unknown as ServedContract;
  const server = { log: undefined as never, onStop: () => undefined };
  const listener = new ClientListener({
    server,
    settings,
    current,
    versions: () => [current()],
    readUserKeys: () => deriveUserKeys("test"),
    userIssuers: [],
  });
  listeners.push(listener);
  return listener;
}

function primaryOf(listener: ClientListener, seen: string[]): Primary & { isOpen: boolean } {
  const primary = {
    isOpen: false,
    admit: (request: { readonly exchange: string; readonly operation: string }) => {
      seen.push(request.operation);
      listener.respond(request.exchange, problemResponse("not-found"));
    },
    lookUp: () => undefined,
    abandon: () => undefined,
    clientOf: () => undefined,
    isReady: () => primary.isOpen,
  };
  return primary;
}

const ask = (port: number, operation: string) =>
  fetch(`http://127.0.0.1:${port}/v1/operations/${operation}`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: "{}",
  });

describe("the clients' address", () => {
  test("is held by one regulator at a time, and passes to the next when it closes", async () => {
    const port = await freePort();
    const [first, second] = [listenerAt(port), listenerAt(port)];
    expect(await first.tryOpen()).toBe(true);
    expect(await second.tryOpen()).toBe(false);
    expect(second.isOpen).toBe(false);
    await first.close();
    expect(await second.tryOpen()).toBe(true);
  });

  test("is bound on all of its addresses or on none", async () => {
    const port = await freePort();
    const stranger = createServer();
    await new Promise<void>((resolve) => stranger.listen(port, "127.0.0.3", resolve));
    expect(await listenerAt(port, "127.0.0.3").tryOpen()).toBe(false);
    expect(await listenerAt(port).tryOpen()).toBe(true);
    await new Promise((resolve) => stranger.close(resolve));
  });

  test("queues early requests until the new primary is ready", async () => {
    const port = await freePort();
    const listener = listenerAt(port);
    await listener.tryOpen();
    const seen: string[] = [];
    const primary = primaryOf(listener, seen);
    const early = ask(port, "early");
    listener.serve(primary);
    const ready = async (): Promise<unknown> =>
      (await (await fetch(`http://127.0.0.1:${port}/readyz`)).json()) as unknown;
    expect(await ready()).toEqual({ status: "starting" });
    expect(seen).toEqual([]);
    primary.isOpen = true;
    listener.flushIfReady();
    expect((await early).status).toBe(404);
    expect((await ask(port, "later")).status).toBe(404);
    expect(seen).toEqual(["early", "later"]);
  });
});
