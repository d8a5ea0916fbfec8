import { cpSync, mkdirSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { temporaryDirectory } from "../adapters/testing/temporary-directory.ts";
import { Keys } from "../configuration-manager/overview/resources/keys.ts";
import type { ClusterFile } from "../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { checkOptions } from "./options.ts";
import { prepareCluster } from "./prepare.ts";

const defaultApplication = join(import.meta.dirname, "../../../../examples/bank");
const scratch = temporaryDirectory();
const [ours, theirs] = [join(scratch.path, "ours"), join(scratch.path, "theirs")];
const prepare = (data: string) => prepareCluster(checkOptions({ data, defaultApplication, nodes: 1 }), async () => {});
let cluster: ClusterFile;

async function findingsIn(data: string) {
  const keys = new Keys(data, cluster);
  await keys.poll(0);
  return keys.findings;
}

beforeAll(async () => {
  cluster = await prepare(ours);
  await prepare(theirs);
  // What the servers and the manager leave when they have run.
  mkdirSync(dataLayout(ours).journal("node-1", "state-replica-1"), { recursive: true });
  writeFileSync(dataLayout(ours).databaseRecord("manager"), "{}");
  expect(await findingsIn(ours)).toEqual([]);
  await prepare(ours);
}, 120_000);
afterAll(() => scratch.remove());

describe.each([
  "secrets/user-key",
  "secrets/auth-secret",
  "ca/membership-key.pem",
  "ca/certificate.pem",
  "cluster.json",
])("%s", (file) => {
  const damages = {
    removed: rmSync,
    emptied: truncateSync,
    "another cluster's": (path: string) => cpSync(join(theirs, file), path),
  };
  test.each(Object.entries(damages))("is reported, and a start is refused, if it is %s", async (_name, damage) => {
    const data = join(scratch.path, "damaged");
    rmSync(data, { recursive: true, force: true });
    cpSync(ours, data, { recursive: true });
    damage(join(data, file));
    expect(await findingsIn(data)).toMatchObject([
      { severity: "critical", level: "degraded", title: expect.stringMatching(`${file} (is|belongs)`) },
    ]);
    await expect(prepare(data)).rejects.toThrow(new RegExp(`${file}|belongs to`));
  });
});
