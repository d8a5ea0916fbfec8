import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { ServerOrder } from "@redoubt/shared";
import { pino } from "pino";
import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { temporaryDirectory } from "../../adapters/testing/temporary-directory.ts";
import { waitUntil } from "../../adapters/testing/wait.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { GivenDatabase } from "../../server-base/given-database.ts";
import { socketFolderOf } from "./given-files.ts";
import { prepareMasterJournal } from "./master-journal.ts";
import { Provisions } from "./provisions.ts";

const ORDER = { port: 1, desired: "running", incarnation: "1" } as const;
const MASTER: ServerOrder = {
  ...ORDER,
  server: "state-master-1",
  component: "state-master",
  settings: { postgres: "master-1" },
};

let data: string;
let layout: ReturnType<typeof dataLayout>;

function put(file: string, text: string): string {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
  return file;
}

beforeEach(() => {
  const scratch = temporaryDirectory();
  data = scratch.path;
  layout = dataLayout(data);
  put(layout.userKey, "user key");
  put(layout.adminToken, "token");
  put(layout.endpoints, "{}");
  const master = `postgresql://one:secret@db/master?sslrootcert=${put(join(data, "root.crt"), "authority")}`;
  put(layout.databases, JSON.stringify({ "master-1": master, auth: "postgresql://two@db/auth?host=/run/postgresql" }));
  return scratch.remove;
});

function provide(order: ServerOrder): Provisions {
  mkdirSync(layout.givenFiles("node-1", order.server), { recursive: true });
  const provisions = new Provisions({ data, node: "node-1", log: pino({ level: "silent" }) }, order);
  onTestFinished(() => provisions.close());
  return provisions;
}

const secretsOf = ({ files }: Provisions): string[] => readdirSync(dataLayout(files.folder).secrets).sort();

test("a master gets the URL of its own database, with a copy of its certificate file", async () => {
  const provisions = provide(MASTER);
  const database = new GivenDatabase(provisions.files.folder);
  await database.start();
  const url = new URL(database.url());
  const copy = url.searchParams.get("sslrootcert") ?? "";
  expect([url.username, url.password, readFileSync(copy, "utf8")]).toEqual(["one", "secret", "authority"]);
  expect(copy.startsWith(provisions.files.folder)).toBe(true);
  expect(secretsOf(provisions)).toEqual(["database.json", "root.crt"]);
});

test("a master notices at once that its database was restarted", async () => {
  const { files } = provide(MASTER);
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const urls: string[] = [];
  const database = new GivenDatabase(files.folder, () => urls.push(database.url()));
  await database.start();
  onTestFinished(() => database.stop());
  const file = dataLayout(files.folder).givenDatabase;
  files.write(file, JSON.stringify({ url: "polled" }));
  vi.advanceTimersByTime(1_250);
  expect(urls).toEqual(["polled"]);
  vi.useRealTimers();
  files.write(file, JSON.stringify({ url: "watched" }));
  await vi.waitFor(() => expect(urls).toEqual(["polled", "watched"]));
});

test.each([
  { ageMs: 0, renewed: "new" },
  { ageMs: 60_000, renewed: "newer" },
])("a regulator's copies follow a renewed and a removed certificate after $ageMs ms", ({ ageMs, renewed }) => {
  vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + ageMs });
  onTestFinished(() => void vi.useRealTimers());
  const settings = {
    clientCertificate: put(join(data, "site.crt"), "old"),
    clientKey: put(join(data, "site.key"), ""),
  };
  const provisions = provide({ ...ORDER, server: "traffic-regulator-1", component: "traffic-regulator", settings });
  const copy = provisions.files.settings.clientCertificate ?? "";
  expect(secretsOf(provisions)).toEqual(["clientCertificate.pem", "clientKey.pem", "user-key"]);
  put(settings.clientCertificate, renewed);
  provisions.refresh();
  expect(readFileSync(copy, "utf8")).toBe(renewed);
  rmSync(settings.clientCertificate);
  provisions.refresh();
  expect(existsSync(copy)).toBe(false);
});

test("the console gets a new address without waiting for a refresh", async () => {
  const order: ServerOrder = { ...ORDER, server: "console", component: "configuration-manager", settings: {} };
  const provisions = provide(order);
  put(layout.consoleUrl, "https://redoubt.example.org");
  await waitUntil(() => existsSync(dataLayout(provisions.files.folder).consoleUrl), "the copy");
  expect(secretsOf(provisions)).toEqual(["database.json"]);
  expect([socketFolderOf(data, order), socketFolderOf(data, MASTER)]).toEqual(["/run/postgresql", undefined]);
});

test("a first start is lost with the journal, and a damaged journal is kept beside the new one", () => {
  const journal = layout.journal("node-1", MASTER.server);
  put(layout.firstStart(MASTER.server), "");
  prepareMasterJournal(data, "node-1", MASTER.server);
  expect([readdirSync(journal), existsSync(layout.firstStart(MASTER.server))]).toEqual([["first-start"], false]);
  put(join(journal, "damaged"), "");
  prepareMasterJournal(data, "node-1", MASTER.server);
  expect(readdirSync(dirname(journal))).toEqual([expect.stringMatching(/^journal\.damaged-\d+$/)]);
});
