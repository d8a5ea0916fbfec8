/** The test hosts themselves: the other tests in this folder mean nothing unless these hold. */
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { send } from "../harness/http.ts";
import type { Host } from "../harness/namespaces/host.ts";
import { useNetwork } from "../harness/namespaces/network.ts";
import { roundTripMs } from "../harness/namespaces/round-trip.ts";
import { check, step } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";

const PORT = 8000;
const SERVER = `require("http").createServer((request, response) =>
  response.end(JSON.stringify([require("os").hostname(), request.headers["x-forwarded-for"]]))).listen(${PORT})`;
const network = useNetwork();

async function serve(host: Host): Promise<void> {
  host.start([process.execPath, "-e", SERVER]);
  await until("a server", 20_000, () => roundTripMs(host, host, PORT));
}

const pair = step(async () => {
  const [first, second] = (await (await network()).hosts(2)) as [Host, Host];
  await Promise.all([serve(first), serve(second)]);
  return [first, second] as const;
});

check("a host sees no disk, process or route but its own, and cannot change the programs", async () => {
  const [first, second] = await pair();
  expect(await first.shell(`ls ${join(first.disk, "..")}`)).toBe("host-1");
  expect(await first.shell("grep -lx node-MainThread /proc/[0-9]*/comm | wc -l")).toBe("1");
  expect(await first.shell("ip route")).toMatch(/^10\.77\.0\.0\/24 dev eth0 [^\n]*$/);
  expect(await second.shell(`test -w ${projectRoot} || test -w /usr || echo read-only`)).toBe("read-only");
});

check("a partition is silent, and heals", async () => {
  const [first, second] = await pair();
  const { outside } = await network();
  await (await network()).partition([first], [second]);
  await expect(roundTripMs(first, second, PORT)).rejects.toThrow("no answer");
  await roundTripMs(outside.host, first, PORT);
  await (await network()).heal();
  await roundTripMs(first, second, PORT);
});

check("a delay applies in both directions", async () => {
  const [first, second] = await pair();
  await (await network()).delay(5);
  const delayedMs = await roundTripMs(first, second, PORT);
  await (await network()).delay(0);
  expect(delayedMs).toBeGreaterThanOrEqual(10);
  expect(await roundTripMs(first, second, PORT)).toBeLessThan(delayedMs);
  return `round trip ${delayedMs.toFixed(1)} ms`;
});

check("the outside host has a database, an alert receiver and a load balancer", async () => {
  const [first, second] = await pair();
  const { outside } = await network();
  const query = `"$REDOUBT_POSTGRES/psql" -At -c "SELECT inet_client_addr()" ${await outside.database("trial")}`;
  expect(await first.shell(query)).toBe(first.address);
  const { url, receiver } = await outside.alertReceiver();
  await first.run([process.execPath, "-e", `fetch("${url}", { method: "POST", body: '{"subject":"trial"}' })`]);
  expect(receiver.received).toMatchObject([{ subject: "trial" }]);
  const balancer = await outside.balance(PORT, [second]);
  const { json } = await send({ url: balancer.url, key: "", localAddress: "127.9.0.5" }, "/");
  expect(json).toEqual(["host-2", "127.9.0.5"]);
});

check("a killed host is silent, and boots with its disk unless it was wiped", async () => {
  const [first, second] = await pair();
  const file = join(second.disk, "kept");
  writeFileSync(file, "kept");
  await second.kill();
  await expect(roundTripMs(first, second, PORT)).rejects.toThrow("no answer");
  await second.boot();
  await expect(roundTripMs(first, second, PORT)).rejects.toThrow("ECONNREFUSED");
  expect(await second.shell(`cat ${file}`)).toBe("kept");
  await second.wipe();
  await second.boot();
  expect(existsSync(file)).toBe(false);
});
