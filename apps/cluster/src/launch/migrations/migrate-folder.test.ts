import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { DATA_FORMAT, PRODUCT_VERSION } from "@redoubt/shared";
import { expect, onTestFinished, test, vi } from "vitest";
import { temporaryDirectory } from "../../adapters/testing/temporary-directory.ts";
import { Mailbox } from "../../configuration-manager/alerts/senders/mailbox.ts";
import { readClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { readNodeFile } from "../../runtime/configuration/node-file.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { migrateFolder } from "./migrate-folder.ts";

const file = (path: string): URL => new URL(`../../../../../${path}`, import.meta.url);
const ignore = (): void => undefined;

const COMPONENTS = ["traffic-regulator", "execution-server", "acceptance-test-server", "state-replica", "state-master"];
/** As the first release wrote it. */
const CLUSTER = {
  format: 1,
  name: "c",
  profile: "optimized",
  strictPaper: false,
  drills: true,
  portBase: 7_400,
  nodes: [],
  degrees: Object.fromEntries([...COMPONENTS, "configuration-manager"].map((component) => [component, 1])),
  slotsPerNode: 8,
  application: "a",
  createdAt: 1,
  startedAt: 1,
};
const NODE = {
  format: 1,
  cluster: "c",
  name: "n",
  address: "a",
  bind: "a",
  portBase: 1,
  roles: [],
  managers: [],
  pin: "",
};

function folderWith(files: Record<string, unknown>): string {
  const { path, remove } = temporaryDirectory();
  onTestFinished(remove);
  for (const [name, content] of Object.entries({ "secrets/admin-token": "", ...files })) {
    mkdirSync(dirname(join(path, name)), { recursive: true });
    writeFileSync(join(path, name), JSON.stringify(content));
  }
  return path;
}

test("the steps of later formats are repeated after a crash, and never once they have all run", async () => {
  const data = folderWith({ "cluster.json": { ...CLUSTER, dataFormat: 15 } });
  const runs = [vi.fn(), vi.fn(), vi.fn().mockRejectedValueOnce(new Error("killed"))];
  const steps = runs.map((run, index) => ({ format: 15 + index, change: "", run }));
  await expect(migrateFolder(data, ignore, steps)).rejects.toThrow("killed");
  expect(readClusterFile(data)?.dataFormat).toBe(15);
  await migrateFolder(data, ignore, steps);
  await migrateFolder(data, ignore, steps);
  expect(readClusterFile(data)?.dataFormat).toBe(DATA_FORMAT);
  expect(runs.map(({ mock }) => mock.calls.length)).toEqual([0, 2, 2]);
});

test("a newer folder is refused", async () => {
  const data = folderWith({ "node.json": { ...NODE, dataFormat: DATA_FORMAT + 1 } });
  await expect(migrateFolder(data, ignore)).rejects.toThrow(`this version supports up to ${DATA_FORMAT}`);
});

test("a folder of the first format gets a user key, and loses only the replicas' checkpoint files", async () => {
  const [checkpoint, segment] = ["0000000000000500.checkpoint", "0000000001.segment"];
  const journalOf = (server: string) => dataLayout("").journal("node-1", server);
  const servers = ["state-replica-1", "state-master-1", "traffic-regulator-1"];
  const names = servers.flatMap((server) => [checkpoint, segment].map((name) => [join(journalOf(server), name), ""]));
  const data = folderWith({ "cluster.json": CLUSTER, ...Object.fromEntries(names) });
  await migrateFolder(data, ignore);
  const left = servers.map((server) => readdirSync(join(data, journalOf(server))).sort());
  expect(left).toEqual([[segment], [checkpoint, segment], [checkpoint, segment]]);
  const key = readFileSync(dataLayout(data).userKey, "utf8");
  expect(key).toHaveLength(43);
  writeFileSync(dataLayout(data).clusterFile, JSON.stringify(CLUSTER));
  await migrateFolder(data, ignore);
  expect(readFileSync(dataLayout(data).userKey, "utf8"), "after a repeat").toBe(key);
});

test("a joined manager's copy of the configuration leaves development mode, and it creates no key", async () => {
  const copy = { ...CLUSTER, dataFormat: DATA_FORMAT, development: true, host: { address: "a", bind: "a" } };
  const data = folderWith({ "node.json": { ...NODE, dataFormat: 7 }, "cluster.json": copy });
  await migrateFolder(data, ignore);
  expect([readNodeFile(data)?.dataFormat, readClusterFile(data)?.development]).toEqual([DATA_FORMAT, false]);
  expect(existsSync(dataLayout(data).userKey)).toBe(false);
});

test("a stored warning that quotes a channel's address is deleted", async () => {
  const mails = ["https://example.org/?token (webhook, ada)", "the webhook subscription 0a1b2c3d of ada"].map(
    (channel) => ({ id: channel, at: "", to: "", subject: "", text: `Alerts do not reach ${channel}: 410`, links: [] }),
  );
  const data = folderWith({ "cluster.json": { ...CLUSTER, dataFormat: 17 }, "secrets/mailbox.json": mails });
  await migrateFolder(data, ignore);
  expect(new Mailbox(dataLayout(data).secrets).list()).toEqual(mails.slice(1));
});

test("a migration of a database since format 18 is named with its format in the manual", () => {
  const folders = ["auth", "manager", "master"].flatMap((schema) => readdirSync(file(`prisma/${schema}/migrations`)));
  const manual = readFileSync(file("docs/operate/upgrades.md"), "utf8");
  const later = folders.filter((name) => /^\d/.test(name) && name > "20270105001168_alert_records");
  expect(later.filter((name) => !manual.includes(name))).toEqual([]);
});

test("the manual's table ends with this format", () => {
  const manual = readFileSync(file("docs/operate/upgrades.md"), "utf8");
  const formats = [...manual.matchAll(/^\| (\d+) \| [0-9a-f]{7} \|/gm)].map(([, format]) => Number(format));
  expect(formats.at(-1)).toBe(DATA_FORMAT);
});

test("the package, the starter, the image and the chart name this version and format", () => {
  const read = (path: string): string => readFileSync(file(path), "utf8");
  const manifest = JSON.parse(read("package.json"));
  expect(manifest).toMatchObject({ version: PRODUCT_VERSION, redoubt: { dataFormat: DATA_FORMAT } });
  expect(read("apps/cli/starter/manifest.json")).toContain(`"redoubt": "${PRODUCT_VERSION}"`);
  expect(read("Dockerfile")).toContain(`ADD redoubt-${PRODUCT_VERSION}.tgz `);
  expect(read("deploy/helm/Chart.yaml").split("\n")).toEqual(
    expect.arrayContaining([
      `version: ${PRODUCT_VERSION}`,
      `appVersion: "${PRODUCT_VERSION}"`,
      `  redoubt/data-format: "${DATA_FORMAT}"`,
    ]),
  );
});
