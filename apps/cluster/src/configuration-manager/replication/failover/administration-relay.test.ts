import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { TLSSocket } from "node:tls";
import { expect, onTestFinished, test, vi } from "vitest";
import { testFolder } from "../../../../../../tooling/test/test-folder.test-support.ts";
import { freePort } from "../../../adapters/testing/free-port.ts";
import { createTestAuthority } from "../../../adapters/testing/test-authority.ts";
import { acceptForwarded, forwardAdministration, type RelayParts } from "./administration-relay.ts";
import { LEASE_MS } from "./lease.ts";

const MANAGER = "configuration-manager";
const BODY = "x".repeat(2_000_000);

async function callThrough(backup: string, active: string, target: string | undefined): Promise<string> {
  const authority = await createTestAuthority(join(testFolder(), "ca"));
  const api = createServer((request, response) => request.pipe(response.setHeader("connection", "close")));
  await once(api.listen(0, "127.0.0.1"), "listening");
  const [relayPort, backupPort] = await Promise.all([freePort(), freePort()]);
  const partsOf = async (component: string, administrationPort: number): Promise<RelayParts> => {
    const identity = {
      ...(await authority.identity(component, `${component}-1`)),
      authorityPem: authority.certificatePem,
    };
    return { clusterName: "test", identity: () => identity, administrationPort, relayPort };
  };
  const listeners = [
    await acceptForwarded(await partsOf(active, (api.address() as AddressInfo).port), "127.0.0.1"),
    await forwardAdministration(await partsOf(backup, backupPort), () => target),
  ];
  onTestFinished(async () => {
    await Promise.all(listeners.map((listener) => listener.close()));
    api.close();
  });
  return (await fetch(`http://127.0.0.1:${backupPort}`, { method: "POST", body: BODY })).text();
}

test("a backup's administration port leads to the active manager", async () => {
  expect((await callThrough(MANAGER, MANAGER, "127.0.0.1")).length).toBe(BODY.length);
});

test("both ends wait for a handshake as long as a paused manager keeps its lease", async () => {
  const setTimeout = vi.spyOn(TLSSocket.prototype, "setTimeout");
  onTestFinished(() => setTimeout.mockRestore());
  await callThrough(MANAGER, MANAGER, "127.0.0.1");
  expect(setTimeout.mock.calls.map(([ms]) => ms).filter((ms) => ms > 0)).toEqual([LEASE_MS, LEASE_MS]);
});

test.each([
  ["the caller is no manager", "execution-server", MANAGER, "127.0.0.1"],
  ["the target is no manager", MANAGER, "state-replica", "127.0.0.1"],
  ["no manager is active", MANAGER, MANAGER, undefined],
])("the connection is closed if %s", async (_, backup, active, target) => {
  await expect(callThrough(backup, active, target)).rejects.toThrow("fetch failed");
});
