import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { dirname } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { testFolder } from "../../../../../tooling/test/test-folder.test-support.ts";
import { readMemory } from "../../archive/host-operations.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { packGeneral } from "../../runtime/record-codec.ts";
import { ManagerCalls } from "./manager-calls.ts";

/** The port drops its first connections, as a standby manager does when another manager becomes active. */
async function askThrough(drops: number): Promise<string> {
  const server = createServer((_request, response) => response.end(packGeneral("memory")));
  server.on("connection", (socket) => drops-- > 0 && socket.destroy());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const data = testFolder();
  mkdirSync(dirname(dataLayout(data).adminToken), { recursive: true });
  writeFileSync(dataLayout(data).adminToken, "token");
  const calls = new ManagerCalls(data, (server.address() as AddressInfo).port);
  onTestFinished(() => {
    calls.close();
    server.close();
  });
  return calls.ask(null, readMemory, null);
}

test("a call is repeated if its new connection is dropped", async () => {
  expect(await askThrough(2)).toBe("memory");
});

test("a call fails if every connection is dropped", async () => {
  await expect(askThrough(Number.POSITIVE_INFINITY)).rejects.toThrow("the configuration manager does not answer");
});
