import { cpSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { openCertificateAuthority } from "../adapters/certificates/certificate-authority.ts";
import { type TemporaryDirectory, temporaryDirectory } from "../adapters/testing/temporary-directory.ts";
import { RefusedError } from "../runtime/command-errors.ts";
import { readClusterFile } from "../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { readMembership } from "../runtime/membership-file.ts";
import { checkOptions } from "./options.ts";
import { prepareCluster } from "./prepare.ts";

const bank = join(import.meta.dirname, "../../../../examples/bank");
const accept = async (): Promise<void> => undefined;

let scratch: TemporaryDirectory;
/** The files of a complete first start in write order, grouped by clock tick. */
let written: string[][];
const whole = (): string => join(scratch.path, "whole");
const options = (data: string) => checkOptions({ data, defaultApplication: bank, nodes: 1 });

beforeAll(async () => {
  scratch = temporaryDirectory();
  await prepareCluster(options(whole()), accept);
  const ticks = new Map<number, string[]>();
  for (const path of readdirSync(whole(), { recursive: true, encoding: "utf8" })) {
    const found = statSync(join(whole(), path));
    if (!found.isFile() || path.startsWith("applications")) continue;
    ticks.set(found.ctimeMs, [...(ticks.get(found.ctimeMs) ?? []), path]);
  }
  written = [...ticks].sort(([a], [b]) => a - b).map(([, paths]) => paths);
}, 120_000);
afterAll(() => scratch.remove());

describe("a first start that was killed", () => {
  test("between any two files is completed by the next start", async () => {
    expect(written.length).toBeGreaterThan(4);
    // Only every other tick, because each start does many fsyncs.
    for (let count = 1; count < written.length; count += 2) {
      const data = join(scratch.path, `killed-${count}`);
      cpSync(whole(), data, { recursive: true });
      for (const path of written.slice(count).flat()) rmSync(join(data, path));
      const cluster = await prepareCluster(options(data), accept);
      const layout = dataLayout(data);
      expect((await openCertificateAuthority(layout.authority)).clusterName).toBe(cluster.name);
      expect(readClusterFile(data)).toEqual(cluster);
      expect(readdirSync(join(data, "first-start"))).toHaveLength(3);
      for (const node of cluster.nodes) {
        const key = readFileSync(join(layout.tls(node.name, node.name), "membership-key.pem"), "utf8");
        expect(readMembership(layout.membership(node.name), key)?.node).toBe(node.name);
      }
      rmSync(data, { recursive: true });
    }
  }, 120_000);
});

test("a cluster that cannot run here is not recorded, so that other flags can be tried", async () => {
  const data = join(scratch.path, "refused");
  const refuse = () => Promise.reject(new RefusedError("the port is taken"));
  await expect(prepareCluster(options(data), refuse)).rejects.toThrow("the port is taken");
  expect(readClusterFile(data)).toBeUndefined();
  const other = await prepareCluster({ ...options(data), portBase: 12_300 }, accept);
  expect(other.portBase).toBe(12_300);
}, 120_000);

test("a cluster that lost its cluster file is never recreated over its journals", async () => {
  const data = join(scratch.path, "lost");
  cpSync(whole(), data, { recursive: true });
  cpSync(join(whole(), "secrets"), dataLayout(data).journal("node-1", "state-replica-1"), { recursive: true });
  rmSync(dataLayout(data).clusterFile);
  await expect(prepareCluster(options(data), accept)).rejects.toThrow("cluster.json is missing");
}, 120_000);
