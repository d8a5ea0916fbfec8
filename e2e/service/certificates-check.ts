/** All certificates expire while the cluster runs, as after a clock change or a suspend, and the cluster recovers. */
import { X509Certificate } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { type Caller, callUntilAnswered } from "../harness/http.ts";
import { LocalCluster } from "../harness/local-cluster.ts";
import { check } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";

/** The lifetime of the replacement certificates. */
const LIFETIME_MS = 1_000;
const RECOVERY_LIMIT_MS = 90_000;
/** These are killed, because a restarted process has no connection that was opened with an older certificate. */
const ENDED = ["configuration-manager-1", "state-replica-1", "node-2", "node-3"];

/** Whether a short-lived certificate is still valid. One that the cluster has already renewed does not count. */
function isAnyExpiring(data: string) {
  const nodes = join(data, "nodes");
  return readdirSync(nodes, { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith("tls/certificate.pem"))
    .map((file) => Date.parse(new X509Certificate(readFileSync(join(nodes, file))).validTo) - Date.now())
    .some((leftMs) => leftMs >= 0 && leftMs <= LIFETIME_MS);
}

export function checkEndedCertificates(cluster: LocalCluster, caller: Caller) {
  check("the cluster recovers when all certificates expire at once", async () => {
    const names = (await cluster.servers()).map(({ name }) => name);
    const count = await LocalCluster.expireCertificates(cluster.data, LIFETIME_MS);
    await until("the certificates expire", RECOVERY_LIMIT_MS, () => !isAnyExpiring(cluster.data));
    for (const { name, pid } of cluster.recorded()) if (ENDED.includes(name)) process.kill(pid, "SIGKILL");
    const startedAt = performance.now();
    await until("all servers up", RECOVERY_LIMIT_MS, async () => {
      const states = (await cluster.servers()).map(({ name, state }) => `${name} ${state}`);
      expect(states.sort()).toStrictEqual(names.map((name) => `${name} up`).sort());
      return true;
    });
    expect((await callUntilAnswered(caller, "balance", { customer: 7 })).status).toBe(200);
    return `${count} certificates, ${((performance.now() - startedAt) / 1_000).toFixed(1)} s`;
  });
}
