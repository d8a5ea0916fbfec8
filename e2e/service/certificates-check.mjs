/** All certificates expire while the cluster runs, as after a clock change or a suspend, and the cluster recovers. */
import { strict as assert } from "node:assert";
import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { recordedProcesses, serversOf, status } from "../cluster/cluster.mjs";
import { check } from "../cluster/harness.mjs";
import { callUntilAnswered } from "../cluster/http.mjs";
import { projectRoot, until } from "../cluster/place.mjs";

const PROGRAM = `${projectRoot}apps/cluster/src/adapters/testing/end-certificates.ts`;
/** The lifetime of the replacement certificates. */
const LIFETIME_MS = 1_000;
const RECOVERY_LIMIT_MS = 90_000;
/** These are killed, because a restarted process has no connection that was opened with an older certificate. */
const ENDED = ["configuration-manager-1", "state-replica-1", "node-2", "node-3"];

/**
 * Whether a short-lived certificate is still valid. One that the cluster has already renewed does not count.
 * @param {string} data
 */
function isAnyExpiring(data) {
  const nodes = join(data, "nodes");
  return readdirSync(nodes, { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith("tls/certificate.pem"))
    .map((file) => Date.parse(new X509Certificate(readFileSync(join(nodes, file))).validTo) - Date.now())
    .some((leftMs) => leftMs >= 0 && leftMs <= LIFETIME_MS);
}

/**
 * @param {import("../cluster/place.mjs").Place} place
 * @param {import("../cluster/http.mjs").Caller} caller
 */
export function checkEndedCertificates(place, caller) {
  check("the cluster recovers when all certificates expire at once", async () => {
    const names = serversOf(await status(place)).map(({ name }) => name);
    const command = ["--conditions=source", "--import", "tsx", PROGRAM, place.data, String(LIFETIME_MS)];
    const count = execFileSync(process.execPath, command, { cwd: projectRoot, encoding: "utf8" }).trim();
    await until("the certificates expire", RECOVERY_LIMIT_MS, async () => !isAnyExpiring(place.data) || undefined);
    for (const { name, pid } of recordedProcesses(place)) if (ENDED.includes(name)) process.kill(pid, "SIGKILL");
    const startedAt = performance.now();
    await until("all servers up", RECOVERY_LIMIT_MS, async () => {
      const states = serversOf(await status(place)).map(({ name, state }) => `${name} ${state}`);
      assert.deepEqual(states.sort(), names.map((name) => `${name} up`).sort());
      return true;
    });
    assert.equal((await callUntilAnswered(caller, "balance", { customer: 7 })).status, 200);
    return `${count} certificates, ${((performance.now() - startedAt) / 1_000).toFixed(1)} s`;
  });
}
