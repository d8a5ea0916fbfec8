import { readdirSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { DatabaseLoader, DatabaseMoment } from "../dump.ts";
import { migrateDeploy, migrationsDirectory } from "../migrate.ts";
import { batch } from "../testing/master-batches.test-support.ts";
import { query, usePostgres } from "../testing/postgres.test-support.ts";
import { openMasterStore } from "./client.ts";

const postgres = usePostgres();
const directory = migrationsDirectory("master");
const earlier = readdirSync(directory).filter((name) => name < "20261229000000_narrow_heads");

function open(url: string) {
  const { store, close } = openMasterStore(url);
  onTestFinished(close);
  return store;
}

async function snapshotOf(url: string): Promise<DatabaseMoment> {
  const moment = await DatabaseMoment.open(url);
  onTestFinished(() => moment.close());
  await moment.hold();
  return moment;
}

/** Into a new database with the tables of data format 15. */
async function restore(source: string, except?: string): Promise<string> {
  const [moment, url] = [await snapshotOf(source), await postgres.emptyDatabase()];
  const loader = await DatabaseLoader.open(url, directory, earlier);
  for (const table of await moment.tables())
    if (table !== except) for await (const rows of moment.rows(table)) await loader.add(table, rows);
  await loader.commit();
  await Promise.all([loader.close(), moment.close()]);
  return url;
}

test("a database with wide heads and those of unique values, and its dump, migrate to what a rebuilt master holds", {
  timeout: 60_000,
}, async () => {
  const url = await postgres.database("master");
  const rebuilt = open(url);
  await rebuilt.applySlots(batch(1n, 40n));
  const old = await restore(url, "ObjectHead");
  const { heads } = batch(1n, 40n);
  const unique = heads.map((head) => ({ ...head, object: `$unique/${head.object}` }));
  for (const { object, number, epoch, requestId, slot } of [...heads, ...unique])
    await query(
      old,
      `INSERT INTO "ObjectHead" VALUES ($1, 7, $2, $3, sha256('c1'), sha256('c2'), 'verified', sha256('change'), $4, $5)`,
      [object, number, epoch, requestId, slot],
    );
  await rebuilt.applySlots(batch(41n, 41n));
  for (const each of [old, await restore(old)]) {
    await migrateDeploy(each, directory);
    const migrated = open(each);
    await migrated.applySlots(batch(41n, 41n));
    expect(await migrated.digest()).toEqual(await rebuilt.digest());
  }
});

test("a dump that the migration overtakes fails instead of omitting the heads", { timeout: 60_000 }, async () => {
  const url = await postgres.emptyDatabase();
  await migrateDeploy(url, directory, earlier);
  const moment = await snapshotOf(url);
  await migrateDeploy(url, directory);
  await expect(moment.rows("ObjectHead").next()).rejects.toThrow("a migration replaced the table ObjectHead");
});
