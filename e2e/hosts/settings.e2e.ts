/** Cluster settings on two managers' hosts, as data folders on loopback addresses, with and without the first host. */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { expect } from "vitest";
import { selfSigned } from "../../apps/cluster/src/adapters/testing/self-signed.ts";
import type { Cluster } from "../harness/cluster.ts";
import { callUntilAnswered } from "../harness/http.ts";
import { check, scratch, step } from "../harness/suite.ts";
import { useTwoManagers } from "../harness/two-managers.ts";
import { until } from "../harness/wait.ts";

const LIMIT_MS = 180_000;
const ADDRESSES = { first: "127.0.3.1", second: "127.0.3.2" };

const { first, second, startBoth } = await useTwoManagers(ADDRESSES);
const valuesOf = async (host: Cluster, name: string): Promise<string[]> =>
  (await host.redoubt("config", "show", name)).values;

function saved(name: string, text: string): string {
  writeFileSync(join(scratch.data, name), text, { mode: 0o600 });
  return join(scratch.data, name);
}

async function isOpen(host: string, port: number): Promise<boolean> {
  const socket = connect(port, host);
  const isConnected = await once(socket, "connect").then(
    () => true,
    () => false,
  );
  socket.destroy();
  return isConnected;
}

const FIRST_FLAGS = ["--trust-proxy", "10.0.0.1"];
const started = step(() => startBoth([...FIRST_FLAGS, "--roles", "manager"]));

const lost = check("without the first host, a change is in use when the command returns", [started], async () => {
  await first.stop();
  await until("the second manager", LIMIT_MS, () => second.api.config.show.query(), 1_000);
  const { certificate, key } = await selfSigned("bank.test");
  const files = [`tls-cert=${saved("tls.crt", certificate)}`, `tls-key=${saved("tls.key", key)}`];
  const addresses = [`client-address=${ADDRESSES.second}`, `admin-address=${ADDRESSES.second}`];
  expect((await second.redoubt("config", "set", "trust-proxy=10.0.0.2", ...addresses, ...files)).pending).toEqual([]);
  for (const port of [0, 97]) expect(await isOpen(ADDRESSES.second, scratch.portBase + port)).toBe(true);
  const secure = { ca: certificate, servername: "bank.test" };
  const caller = { url: `https://${ADDRESSES.second}:${scratch.portBase}`, key: first.caller.key, secure };
  expect((await callUntilAnswered(caller, "balance", { customer: 7 })).status).toBe(200);
  const summary = expect.stringContaining("trust-proxy from 10.0.0.1 to 10.0.0.2");
  expect(await second.redoubt("audit", "list", "--action", "config.set")).toMatchObject([{ summary }]);
});

check("a value that no host can use is refused, and changes nothing", [lost], async () => {
  const values = ["trust-proxy=10.0.0.9", "tls-cert=/absent.crt", "tls-key=/absent.key"];
  const missing = await second.command(["config", "set", ...values]);
  expect([missing.code === 0, missing.stderr]).toEqual([false, expect.stringMatching(/tls-cert.*absent/)]);
  expect(await valuesOf(second, "trust-proxy")).toEqual(["10.0.0.2"]);
});

const returned = check("the first host returns with its old flag, which undoes nothing", [lost], async () => {
  // On one machine, the second host holds the loopback ports that the first one checks at its start.
  await second.stop();
  const { code, stdout, stderr } = await first.command(["up", "--detach", ...FIRST_FLAGS]);
  expect([code, stdout + stderr]).toEqual([0, expect.stringContaining("--trust-proxy is ignored")]);
  expect(await valuesOf(first, "trust-proxy")).toEqual(["10.0.0.2"]);
});

check("the flags of up work on a joined host", [returned], async () => {
  await second.redoubt("up", "--detach", "--trust-proxy", "10.0.0.3", "--admin-address", "none");
  expect(await valuesOf(first, "trust-proxy")).toEqual(["10.0.0.3"]);
  expect(await valuesOf(first, "admin-address")).toEqual([]);
  for (const address of Object.values(ADDRESSES)) expect(await isOpen(address, scratch.portBase + 97)).toBe(false);
});
