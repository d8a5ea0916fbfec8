/** What many nodes cost the manager. bench/README.md quotes the figures, which `--reporter verbose` shows. */
import { DEFAULT_NODE_ROLES, type HealthReportMessage, type NodeRecord } from "@redoubt/shared";
import { expect, onTestFinished, test } from "vitest";
import { testFolder } from "../../../../../tooling/test/test-folder.test-support.ts";
import { generateEvidenceKeyPair } from "../../adapters/certificates/index.ts";
import { DEFAULT_FRAME_BYTES_MAX } from "../../adapters/link/frames.ts";
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { decodeMessage, encodeMessage, type WireMessage } from "../../runtime/wire.ts";
import { Registry } from "./registry.ts";
import { invalidField } from "../cluster/nodes/agent-reports.ts";
import { MemoryFile } from "../storage/memory.ts";
import { CertificateIssuer } from "./certificates.ts";
import { Membership } from "./membership.ts";

const degrees = {
  "configuration-manager": 1,
  "traffic-regulator": 2,
  "state-master": 3,
  "state-replica": 3,
  "execution-server": 3,
};
const cluster = {
  portBase: 7400,
  nodes: [{ name: "node-1", address: "10.0.0.1", port: 7409 }],
  slotsPerNode: 32,
  degrees,
  settings: {},
  application: "ab".repeat(32),
} as unknown as ClusterFile;

function cpuMsOf(rounds: number, work: (round: number) => void): number {
  for (let round = 0; round < rounds; round++) work(round);
  const before = process.cpuUsage();
  for (let round = 0; round < rounds; round++) work(round);
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000 / rounds;
}

async function managerOf(count: number) {
  const memory = new MemoryFile(testFolder());
  const { privateKeyPem: signingKey, publicKeyPem: key } = await generateEvidenceKeyPair();
  memory.value.joinedNodes = Array.from({ length: count - 1 }, (_, index): NodeRecord => {
    const [name, address] = [`host-${index + 2}`, `10.0.0.${index + 2}`];
    const roles = DEFAULT_NODE_ROLES;
    return { name, address, port: 7409, roles, domain: name, slots: 32, state: "active", joinedAt: 1, key };
  });
  const registry = new Registry(cluster, memory);
  onTestFinished(() => {
    registry.close();
    memory.write();
  });
  const sent: { to: string; kind: string; bytes: number }[] = [];
  const send = (to: string, message: WireMessage): void =>
    void sent.push({ to, kind: message.kind, bytes: encodeMessage(message).length });
  const membership = new Membership({
    cluster,
    memory,
    certificates: new CertificateIssuer(undefined as never, memory),
    signingKey,
    server: { environment: { server: "configuration-manager-1" }, send, takeDirectory: () => undefined },
    onPlaced: (placement) => registry.expect(placement),
  });
  membership.want(degrees);
  const change = (): typeof sent => {
    sent.length = 0;
    membership.replace("execution-server-1");
    return sent;
  };
  return { memory, registry, change };
}

test.for([10, 100])(
  "each of %i nodes gets one membership for a change, and its report counts",
  async (count, { annotate }) => {
    const { registry, change } = await managerOf(count);
    const sent = change();
    expect(sent.filter(({ kind }) => kind === "membership").map(({ to }) => to)).toEqual(
      registry.nodes.map(({ name }) => name),
    );
    const kilobytes = sent.reduce((sum, { bytes }) => sum + bytes, 0) / 1000;
    const changeMs = cpuMsOf(3, change);
    const host = { load: 1, memoryFreeBytes: 1e9, memoryTotalBytes: 4e9 };
    const frames = registry.nodes.map(({ name: node }) =>
      encodeMessage({
        kind: "healthReport",
        startedAt: 1,
        sequence: 1,
        version: "",
        node,
        pid: 1,
        at: 1,
        membershipVersion: 1,
        servers: [],
        processes: [],
        host,
      }),
    );
    const reportMs = cpuMsOf(1_000, (round) => {
      const decoded = decodeMessage(frames[round % count] as Uint8Array, "node-agent", "configuration-manager");
      const report = (decoded.ok && decoded.message) as HealthReportMessage;
      if (invalidField(report) === undefined) registry.takeReport(report.node, report);
    });
    expect(registry.nodes.filter(({ state }) => state !== "up")).toEqual([]);
    await annotate(
      `a change: ${changeMs.toFixed(0)} ms of CPU, ${kilobytes.toFixed(0)} KB; a report: ${reportMs.toFixed(3)} ms`,
    );
  },
);

test("a membership fits in one frame with the most nodes and the most revoked certificates", async () => {
  const { memory, change } = await managerOf(200);
  for (let index = 0; index < 2_000; index++) memory.value.revoked[String(index).padStart(40, "0")] = Date.now();
  const largest = Math.max(...change().map(({ bytes }) => bytes));
  expect(largest).toBeGreaterThan(2_000 * 40);
  expect(largest).toBeLessThan(DEFAULT_FRAME_BYTES_MAX);
});
