import { rmSync } from "node:fs";
import { join } from "node:path";
import { DatabaseLoader, DatabaseMoment } from "@redoubt/database/dump";
import { migrateDeploy, migrationsDirectory } from "@redoubt/database/migrate";
import pg from "pg";
import { afterAll, beforeAll, expect, test } from "vitest";
import { buildsInUse, type RunningPostgres, settleBuild, startPostgres } from "../../adapters/postgres/index.ts";
import { makeTestFolder, removeTestFolder } from "../../adapters/postgres/test-folders.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { warnAboutNpmBuild } from "./postgres-build.ts";

/** Allows for the first installation of conda-forge's build. */
const timeout = 400_000;
const KEYS = ["B", "Z", "_", "a", "a b", "ab", "É", "é", "日本"];
const quiet = { onLog: (): void => undefined };
const started: RunningPostgres[] = [];
let folder: string;
let earlier: RunningPostgres;

async function start(data: string): Promise<RunningPostgres> {
  const dataDirectory = dataLayout(join(folder, data)).postgres("manager");
  const postgres = await startPostgres({ dataDirectory, port: 0, databases: ["redoubt"] });
  started.push(postgres);
  return postgres;
}

async function query(postgres: RunningPostgres, text: string, values: unknown[] = []): Promise<unknown[]> {
  const client = new pg.Client({ connectionString: postgres.url("redoubt"), options: "-c enable_seqscan=off" });
  await client.connect();
  const { rows } = await client.query({ text, values, rowMode: "array" }).finally(() => client.end());
  return rows.flat();
}

const keysByIndex = (postgres: RunningPostgres) => query(postgres, `SELECT key FROM "ClusterSetting" ORDER BY key`);

function warnings(data: string, development: boolean): string[] {
  const lines: string[] = [];
  warnAboutNpmBuild(join(folder, data), { development }, (line) => lines.push(line));
  return lines;
}

/** A folder as the earlier releases left it: made by the npm build, without a record. */
beforeAll(async () => {
  folder = await makeTestFolder();
  await settleBuild(join(folder, "earlier", "postgres"), "npm", quiet);
  earlier = await start("earlier");
  rmSync(join(folder, "earlier", "postgres", "build.json"));
  await migrateDeploy(earlier.url("redoubt"), migrationsDirectory("manager"));
  const insert = `INSERT INTO "ClusterSetting" (key, value, "updatedBy", "updatedAt") SELECT unnest($1::text[]), '1', '', now()`;
  await query(earlier, insert, [KEYS.toReversed()]);
}, timeout);

afterAll(async () => {
  for (const postgres of started) await postgres.stop();
  await removeTestFolder(folder);
}, timeout);

test("the npm build is named, and only production mode warns about it", () => {
  expect(buildsInUse(join(folder, "earlier", "postgres"))).toMatchObject([{ source: "npm", databases: ["manager"] }]);
  expect(warnings("earlier", false)).toEqual([expect.stringMatching(/^warning: .*manager run on the npm build/)]);
  expect(warnings("earlier", true)).toEqual([]);
});

test("a dump restores on this machine's build, whatever its major version", { timeout }, async () => {
  const restored = await start("restored");
  const moment = await DatabaseMoment.open(earlier.url("redoubt"));
  const migrations = await moment.migrations();
  const loader = await DatabaseLoader.open(restored.url("redoubt"), migrationsDirectory("manager"), migrations);
  for (const table of await moment.tables()) for await (const rows of moment.rows(table)) await loader.add(table, rows);
  await loader.commit();
  await Promise.all([loader.close(), moment.close()]);
  expect(await keysByIndex(restored)).toEqual(KEYS);
  expect(await query(restored, "SHOW data_checksums")).toEqual(["on"]);
  const [build] = buildsInUse(join(folder, "restored", "postgres"));
  expect(await query(restored, "SHOW server_version")).toEqual([build?.version]);
});

test("a folder of the npm build opens on a maintained build, with its indexes valid", { timeout }, async ({ skip }) => {
  const parent = join(folder, "earlier", "postgres");
  const build = await settleBuild(parent, undefined, quiet);
  expect(build.major).toBe(18);
  if (build.source === "npm") return skip("this machine has no PostgreSQL 18 and cannot install conda-forge's");
  expect(warnings("earlier", false)).toHaveLength(1);
  await earlier.stop();

  const opened = await start("earlier");
  expect(buildsInUse(parent)).toEqual([{ ...build, databases: ["manager"] }]);
  expect(warnings("earlier", false)).toEqual([]);
  expect(await keysByIndex(opened)).toEqual(KEYS);
  const collation = "SELECT datcollate, datcollversion FROM pg_database WHERE datname = current_database()";
  expect(await query(opened, collation)).toEqual(["C", null]);
  return undefined;
});
