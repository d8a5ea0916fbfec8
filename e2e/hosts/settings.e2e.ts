/** Cluster settings on two managers' hosts, as data folders on loopback addresses, with and without the first host. */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { afterAll, expect } from "vitest";
import { startDebianPostgres } from "../../apps/cluster/src/adapters/testing/debian-postgres.ts";
import { selfSigned } from "../../apps/cluster/src/adapters/testing/self-signed.ts";
import { startCommand } from "../harness/command.ts";
import { stop } from "../cluster/cluster.mjs";
import { check, step, usePlace } from "../cluster/harness.mjs";
import { callUntilAnswered } from "../cluster/http.mjs";
import { projectRoot, redoubtJson, until } from "../cluster/place.mjs";
import { administer } from "../cluster/scenes.mjs";

const LIMIT_MS = 180_000;
const ADDRESSES = { first: "127.0.3.1", second: "127.0.3.2" };
type Host = keyof typeof ADDRESSES;

const postgres = await startDebianPostgres();
afterAll(() => postgres?.stop());
const root = usePlace();
const at = (host: Host) => ({ data: join(root.data, host), portBase: root.portBase });
afterAll(() => Promise.all([stop(at("first")), stop(at("second"))]));

const json = async (host: Host, ...args: string[]) => (await redoubtJson(at(host), args, { limitMs: LIMIT_MS })).value;
const run = (host: Host, ...args: string[]) =>
  startCommand([process.execPath, join(projectRoot, "apps/cli/bin/redoubt.mjs"), ...args, "--data", at(host).data], {})
    .ended;
const valuesOf = async (host: Host, name: string): Promise<string[]> =>
  (await json(host, "config", "get", name)).values;

function saved(name: string, text: string): string {
  writeFileSync(join(root.data, name), text, { mode: 0o600 });
  return join(root.data, name);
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

const FIRST_FLAGS = ["up", "--detach", "--trust-proxy", "10.0.0.1"];
const started = step(async () => {
  if (!postgres) throw new Error("this part needs Debian's package: apt install postgresql");
  process.env.REDOUBT_DATABASE_URL_MANAGER = await postgres.create("manager");
  process.env.REDOUBT_DATABASE_URL_AUTH = await postgres.create("auth");
  const degrees = ["configuration-manager=2", "state-master=1", "state-replica=1", "execution-server=1"];
  const { client } = await json(
    "first",
    ...[...FIRST_FLAGS, "--port-base", String(root.portBase), "--address", ADDRESSES.first, "--roles", "manager"],
    ...["--expect-nodes", "2", ...degrees.flatMap((degree) => ["--degree", degree])],
  );
  const invitation = await json(
    "first",
    "node",
    "invite",
    "second",
    "--roles",
    "manager,regulator,master,replica,execution",
  );
  const token = saved("token", invitation.token);
  await json(
    "second",
    "join",
    invitation.joinAddress,
    "--token-file",
    token,
    "--detach",
    "--address",
    ADDRESSES.second,
  );
  await until(
    "a healthy cluster",
    LIMIT_MS,
    async () => {
      const { degrees, health } = await administer(at("first"), "cluster.status", null, "GET");
      return (degrees["configuration-manager"].faultsToleratedNow === 1 && health.state === "ok") || undefined;
    },
    1_000,
  );
  return client.key as string;
});

const lost = check("without the first host, a change is in use when the command returns", [started], async () => {
  await stop(at("first"));
  await until("the second manager", LIMIT_MS, () => administer(at("second"), "config.show", null, "GET"), 1_000);
  const { certificate, key } = await selfSigned("bank.test");
  const files = [`tls-cert=${saved("tls.crt", certificate)}`, `tls-key=${saved("tls.key", key)}`];
  const addresses = [`client-address=${ADDRESSES.second}`, `admin-address=${ADDRESSES.second}`];
  expect((await json("second", "config", "set", "trust-proxy=10.0.0.2", ...addresses, ...files)).pending).toEqual([]);
  for (const port of [0, 97]) expect(await isOpen(ADDRESSES.second, root.portBase + port)).toBe(true);
  const secure = { ca: certificate, servername: "bank.test" };
  const caller = { url: `https://${ADDRESSES.second}:${root.portBase}`, key: await started(), secure };
  expect((await callUntilAnswered(caller, "balance", { customer: 7 })).status).toBe(200);
  const summary = expect.stringContaining("trust-proxy from 10.0.0.1 to 10.0.0.2");
  expect(await json("second", "audit", "list", "--action", "config.set")).toMatchObject([{ summary }]);
});

check("a value that no host can use is refused, and changes nothing", [lost], async () => {
  const missing = await run(
    "second",
    "config",
    "set",
    "trust-proxy=10.0.0.9",
    "tls-cert=/absent.crt",
    "tls-key=/absent.key",
  );
  expect([missing.code === 0, missing.stderr]).toEqual([false, expect.stringMatching(/tls-cert.*absent/)]);
  expect(await valuesOf("second", "trust-proxy")).toEqual(["10.0.0.2"]);
});

const returned = check("the first host returns with its old flag, which undoes nothing", [lost], async () => {
  // On one machine, the second host holds the loopback ports that the first one checks at its start.
  await stop(at("second"));
  const { code, stdout, stderr } = await run("first", ...FIRST_FLAGS);
  expect([code, stdout + stderr]).toEqual([0, expect.stringContaining("--trust-proxy is ignored")]);
  expect(await valuesOf("first", "trust-proxy")).toEqual(["10.0.0.2"]);
});

check("the flags of up work on a joined host", [returned], async () => {
  await json("second", "up", "--detach", "--trust-proxy", "10.0.0.3", "--admin-address", "none");
  expect(await valuesOf("first", "trust-proxy")).toEqual(["10.0.0.3"]);
  expect(await valuesOf("first", "admin-address")).toEqual([]);
  for (const address of Object.values(ADDRESSES)) expect(await isOpen(address, root.portBase + 97)).toBe(false);
});
