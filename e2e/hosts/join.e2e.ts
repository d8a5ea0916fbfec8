/** Hosts that join, as data folders on loopback addresses. It needs no root, and checks what does not depend on a network. */
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { selfSigned } from "../../apps/cluster/src/adapters/testing/self-signed.ts";
import { callUntilAnswered } from "../harness/http.ts";
import { LocalCluster } from "../harness/local-cluster.ts";
import { isAlive } from "../harness/processes.ts";
import { check, scratch, step, useStoppedCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";

const ADDRESSES = { first: "127.0.2.1", state: "127.0.2.2", workers: "127.0.2.3", spare: "127.0.2.4" };

const [first, state] = [useStoppedCluster("first"), useStoppedCluster("state")];
const [workers, spare] = [useStoppedCluster("workers"), useStoppedCluster("spare")];
const invite = async (host: string, roles: string) => [...(await first.invite(host, "--roles", roles)), "--address"];
const healthy = async () => expect((await first.ready()).servers).toHaveLength(11);

const started = step(async () => {
  const { certificate, key } = await selfSigned("bank.test");
  writeFileSync(join(scratch.data, "tls.crt"), certificate);
  writeFileSync(join(scratch.data, "tls.key"), key, { mode: 0o600 });
  const { started: summary } = await first.start([
    ...["--address", ADDRESSES.first, "--roles", "manager"],
    ...["--expect-nodes", "3", "--client-address", ADDRESSES.first],
    ...["--tls-cert", join(scratch.data, "tls.crt"), "--tls-key", join(scratch.data, "tls.key")],
  ]);
  const url = `https://${ADDRESSES.state}:${scratch.portBase}`;
  return { summary, caller: { url, key: summary.client.key, secure: { ca: certificate, servername: "bank.test" } } };
});

async function expectServed(): Promise<void> {
  const { caller } = await started();
  const reply = await callUntilAnswered(caller, "balance", { customer: 7 }, { deadlineMs: 60_000 });
  expect(reply.status).toBe(200);
}

const joined = check("a first host waits for two more, and then serves over TLS from a joined one", async () => {
  expect((await started()).summary.waiting).toBe("its servers start when 2 more nodes have joined");
  const asState = await invite("state", "regulator,master,replica");
  expect(await state.redoubt(...asState, ADDRESSES.state)).toMatchObject({ problem: null, servers: [] });
  expect(await spare.refusal(...asState, ADDRESSES.spare)).toContain("already been used");
  await workers.redoubt(...(await invite("workers", "execution")), ADDRESSES.workers);
  await healthy();
  await expectServed();
});

check("a host has only the secrets of its own servers", [joined], async () => {
  const secrets = (host: LocalCluster) => readdirSync(join(host.data, "secrets")).sort();
  expect(secrets(state)).toEqual(["client-certificate.pem", "client-key.pem", "user-key"]);
  expect(secrets(workers)).toEqual([]);
  for (const host of [state, workers]) expect(existsSync(join(host.data, "ca"))).toBe(false);
  expect(readdirSync(join(state.data, "postgres"))).toContain("master-3");
});

check("an agent that is killed is restarted by its parent, and adopts its servers", [joined], async () => {
  for (const [host, node, server] of [
    [first, "node-1", "configuration-manager-1"],
    [state, "state", "traffic-regulator-1"],
  ] as const) {
    const [agent, adopted] = [host.pidOf(node), host.pidOf(server)];
    process.kill(agent, "SIGKILL");
    await until(`a new agent of ${node} reports`, 30_000, async () =>
      (await first.status()).nodes.some(({ name, pid }) => name === node && pid !== null && pid !== agent),
    );
    expect(host.pidOf(server)).toBe(adopted);
  }
});

check("a host comes back with an expired certificate and a damaged bundle", [joined], async () => {
  const { data } = workers;
  await workers.stop();
  await LocalCluster.expireCertificates(data, 1, join(first.data, "ca"));
  const [hash = ""] = readdirSync(join(data, "applications"));
  writeFileSync(join(data, "applications", hash, "execution.mjs"), "damaged");
  expect(await workers.redoubt("up", "--detach")).toMatchObject({ problem: null });
  await healthy();
  await expectServed();
  expect(readFileSync(join(data, "logs/workers.log"), "utf8")).toContain("the manager replaced it");
});

check("a join and a revocation restart no regulator, and the revoked host stops for good", [joined], async () => {
  const regulator = state.pidOf("traffic-regulator-1");
  await spare.redoubt(...(await invite("spare", "replica")), ADDRESSES.spare);
  expect(await first.refusal("node", "revoke", "state")).toContain("traffic-regulator-1");
  await first.redoubt("node", "revoke", "spare");
  await until("the revoked host stops", 30_000, () => !spare.recorded().some(({ pid }) => isAlive(pid)));
  expect(await spare.refusal("up", "--detach")).toContain("spare was removed from the cluster");
  const { nodes } = await first.redoubt("node", "list");
  expect(nodes.map(({ name }: { name: string }) => name)).toEqual(["node-1", "state", "workers"]);

  expect(state.pidOf("traffic-regulator-1")).toBe(regulator);
  const audit = JSON.stringify(await first.redoubt("audit", "list"));
  expect(audit).toContain(`Join spare at ${ADDRESSES.spare} as replica, by an invitation of local`);
  expect(audit).not.toContain(readFileSync(join(scratch.data, "spare.token"), "utf8").trim().slice(-43));
});
