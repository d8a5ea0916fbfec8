/** Every account has a twin among the unique values with the same history, so each answer about it must be the same. */
import { join } from "node:path";
import { migrateDeploy, migrationsDirectory, openMasterStore } from "@redoubt/database";
import type { ApplyEffect, VersionRow } from "@redoubt/protocol";
import type { MetadataQueryMessage } from "@redoubt/shared";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type RunningPostgres, startPostgres } from "../../adapters/postgres/index.ts";
import { makeFastTestFolder, removeTestFolder } from "../../adapters/postgres/test-folders.ts";
import { DiskStore } from "../../adapters/store/disk-store.ts";
import { History, RARE } from "./decided-history.test-support.ts";
import { answerMasterQuery, type MasterQueryParts } from "./master-queries.ts";
import { batchOf } from "./master-rows.ts";
import { reducePayload } from "./reduced-slots.ts";

const TIMEOUT_MS = 120_000;
const SLOTS = 300;
const TWIN = "$unique/";
const history = new History();
const heads = new Map<string, VersionRow & { slot: number }>();
let [decidedThrough, queued] = [0, [] as ApplyEffect[]];
let folder: string;
let postgres: RunningPostgres;
let database: ReturnType<typeof openMasterStore>;
let rows: DiskStore;

function decide(count: number): void {
  decidedThrough += count;
  for (const effect of history.next(count)) {
    const versions = effect.rows.versions.flatMap((each) => [each, { ...each, object: TWIN + each.object }]);
    for (const version of versions) {
      heads.set(version.object, { ...version, slot: effect.slot });
      rows.set(`0:h${version.object}`, new Uint8Array(1));
    }
    queued.push({ ...effect, rows: { versions, dead: [] } });
  }
}

async function flush(): Promise<void> {
  if (queued.length > 0) await database.store.applySlots(batchOf(queued));
  queued = [];
}

function ask(about: MetadataQueryMessage["about"], metadata = { completeAt: 0, flush }): Promise<unknown> {
  const core = {
    decidedThrough,
    headPrefix: "0:h",
    status: () => ({ isVoter: true }),
    objectHead: (object: string) => heads.get(object),
    uncheckedC1: (object: string) => heads.get(object)?.c1,
    stream: { chunk: () => undefined },
  };
  const parts = { core, rows, metadata, store: () => database.store } as unknown as MasterQueryParts;
  return answerMasterQuery(parts, { kind: "metadataQuery", query: "q", about });
}

/** A head's writer is only a hint for the replicas. */
async function expectSame(aboutOf: (prefix: string) => MetadataQueryMessage["about"], shown: string): Promise<void> {
  const textOf = async (prefix: string) =>
    JSON.stringify(await ask(aboutOf(prefix)), (key, value) => (key === "writer" ? undefined : value));
  const [twin, plain] = [await textOf(TWIN), await textOf("")];
  expect(JSON.parse(twin.replaceAll(TWIN, ""))).toEqual(JSON.parse(plain));
  expect(plain).toContain(shown);
}

const objectsOf = (prefix: string) => ["account/1", RARE, "account/none"].map((name) => prefix + name);

beforeAll(async () => {
  folder = await makeFastTestFolder();
  postgres = await startPostgres({ dataDirectory: join(folder, "postgres"), port: 0, databases: ["master"] });
  await migrateDeploy(postgres.url("master"), migrationsDirectory("master"));
  database = openMasterStore(postgres.url("master"));
  const memory = { commitBytes: 2 ** 20, bufferBytes: 2 ** 20 };
  rows = await DiskStore.open({ directory: join(folder, "store"), memory });
  decide(4);
  await rows.commit();
  decide(SLOTS - 4);
  await flush();
}, TIMEOUT_MS);

afterAll(async () => {
  await Promise.all([database.close(), rows.close()]);
  await postgres.stop();
  await removeTestFolder(folder);
}, TIMEOUT_MS);

test("unique values have no head in the database, and are listed, counted and traced like other objects", async () => {
  expect((await database.store.counts()).objects).toBe(heads.size / 2);
  await expectSame((prefix) => ({ kind: "count", prefix: `${prefix}account/` }), '"count":8');
  await expectSame((prefix) => ({ kind: "object", object: `${prefix}account/1` }), '"number":1,');
  for (const slot of [1, 17, 18, 200, SLOTS - 1]) {
    const place = { kind: "versionsAt", slot, index: 0 } as const;
    await expectSame((prefix) => ({ ...place, objects: objectsOf(prefix) }), RARE);
    const listingOf = (prefix: string) => ({ prefix: `${prefix}account/`, after: `${prefix}account/1` });
    await expectSame((prefix) => ({ ...place, objects: [], listing: listingOf(prefix) }), '"account/2"');
  }
});

test("a version is found while newer ones wait for the database, or the answer says to ask again", async () => {
  decide(20);
  const about = { kind: "versionsAt", objects: objectsOf(TWIN), slot: 200, index: 0 } as const;
  expect(await ask(about, { completeAt: 0, flush: async () => undefined })).toMatchObject({ versions: null });
  await expectSame((prefix) => ({ ...about, objects: objectsOf(prefix) }), '"account/1"');
});

test("changed ones are found in recent slots, and after those are reduced", async () => {
  const search = { kind: "changed", after: "", limit: 5, marker: "account/1", markerVersion: 0 } as const;
  const expectChanges = async () => {
    for (const since of [0, 20, decidedThrough - 3])
      await expectSame((prefix) => ({ ...search, prefix: `${prefix}account/`, since }), '"account/');
  };
  await expectChanges();
  while (await database.store.reduceOldest(200n, ({ payload }) => reducePayload(payload)));
  await expectChanges();
  await expectSame((prefix) => ({ kind: "versionsAt", objects: objectsOf(prefix), slot: 250, index: 0 }), RARE);
});
