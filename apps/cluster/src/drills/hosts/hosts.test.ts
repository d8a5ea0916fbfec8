import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import type { DrillAssignment, DrillOrder } from "../../configuration-manager/incidents/drill-control/drill-orders.ts";
import { portsOf } from "../../runtime/ports.ts";
import { Hosts } from "./hosts.ts";
import { enterTunnel, openTunnel } from "./tunnel.ts";

const assignment = { data: "", hasSeveralHosts: true } as DrillAssignment;

test.each([0, 60_000, -60_000])("acts on a host whose clock is %i ms ahead get this host's time", async (aheadMs) => {
  const at = Date.now() - 500;
  const order = async () => JSON.stringify({ value: [{ id: "A1", at: at + aheadMs }], now: Date.now() + aheadMs });
  const before = Date.now();
  const [act] = await new Hosts({ assignment, order }).acts("execution-server-1");
  expect(Math.abs((act?.at ?? 0) - at)).toBeLessThanOrEqual(aheadMs === 0 ? 0 : Date.now() - before);
});

test("no process is killed if one of them has been replaced", async () => {
  const actions: string[] = [];
  const order = async (given: DrillOrder) => {
    if (given.kind === "onHost") actions.push(given.action);
    return JSON.stringify({ value: 7, now: Date.now() });
  };
  const processes = [7, 8].map((pid) => ({ name: `state-replica-${pid}`, pid }));
  await expect(new Hosts({ assignment, order }).kill(processes)).rejects.toThrow("process 8 is not the recorded one");
  expect(actions).toEqual(["pidOf", "pidOf"]);
});

/** A port base whose client port answers with the caller's address, and a tunnel to it. */
async function tunnelToEcho(key: string): Promise<number> {
  for (;;) {
    const regulator = createServer((socket) => socket.end(socket.remoteAddress ?? ""));
    await once(regulator.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void regulator.close());
    const portBase = (regulator.address() as AddressInfo).port - portsOf(0).clientApi;
    const close = await openTunnel("127.0.0.1", { portBase, key }).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== "EADDRINUSE") throw error;
    });
    if (!close) continue;
    onTestFinished(close);
    return portBase;
  }
}

test("the tunnel keeps a client's loopback address, and admits only the run's key", async () => {
  const key = "ab".repeat(32);
  const portBase = await tunnelToEcho(key);
  expect(await text(enterTunnel("127.0.0.1", { portBase, key }, "127.0.8.8"))).toBe("127.0.8.8");
  await expect(text(enterTunnel("127.0.0.1", { portBase, key: "cd".repeat(32) }))).rejects.toThrow();
});
