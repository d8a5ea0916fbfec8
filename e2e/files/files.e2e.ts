/** Files that spreadsheets have saved, and that the real psql and sqlite3 write, import with their values. E2E_SEED chooses the rows. */
import { strict as assert } from "node:assert";
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect } from "vitest";
import { startDebianPostgres } from "../../apps/cluster/src/adapters/testing/debian-postgres.ts";
import { check, countFrom, step, useCluster } from "../harness/suite.ts";
import { type Item, itemsOf, SOURCES } from "./items.ts";
import { resave, SETTINGS, type Settings } from "./spreadsheet.ts";

const SEED = countFrom("E2E_SEED", 1);
const [ordinary, fragile] = [itemsOf(SEED, false), itemsOf(SEED, true)];

const folder = mkdtempSync(join(tmpdir(), "redoubt-files-"));
const path = (name: string): string => join(folder, name);
mkdirSync(path("app"));
for (const [name, text] of Object.entries(SOURCES)) writeFileSync(path(`app/${name}`), text);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const cluster = useCluster(["--app", path("app"), "--production"]);

/** The batch is the file's name up to the first dot. */
function load(name: string, content: string | Buffer, ...flags: string[]) {
  writeFileSync(path(name), content);
  return cluster.attempt(
    "data",
    "import",
    path(name),
    "--operation",
    "load",
    "--set",
    `batch=${name.split(".")[0]}`,
    ...flags,
  );
}

async function loadAll(...args: Parameters<typeof load>): Promise<void> {
  const { code, stdout, stderr } = await load(...args);
  expect(code, `${args[0]}: ${stdout}${stderr}`).toBe(0);
}

let exportCount = 0;
async function exported(format: string, ...flags: string[]): Promise<Buffer> {
  const file = path(`export-${exportCount++}.${format}`);
  await cluster.redoubt("data", "export", file, ...flags);
  return readFileSync(file);
}

async function expectStored(batches: readonly string[], items: readonly Item[]): Promise<string> {
  const rows = String(await exported("jsonl"))
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line));
  for (const batch of batches)
    expect(
      rows.filter((row) => row.batch === batch),
      `${batch}, E2E_SEED=${SEED}`,
    ).toEqual(items.map((item) => ({ $object: `item/${batch}/${item.id}`, batch, ...item })));
  return `${batches.length} file(s) of ${items.length} rows`;
}

const exportsMade = step(async () => {
  const linesOf = (items: readonly Item[]): string => items.map((item) => JSON.stringify(item)).join("\n");
  await loadAll("seed.1.jsonl", linesOf(ordinary));
  const plain = await exported("csv", "--bom");
  expect(String(plain)).toMatch(/^\ufeff\$object,[^\ufeff]+$/);
  await loadAll("seed.2.jsonl", linesOf(fragile));
  const [point, comma] = [
    await exported("csv", "--spreadsheet", "point"),
    await exported("csv", "--spreadsheet", "comma"),
  ];
  return { plain, point, comma, unprotected: await exported("csv") };
});

check("an export that is saved in each notation has the same values", async () => {
  const { plain } = await exportsMade();
  for (const [name, settings] of Object.entries<Settings>(SETTINGS))
    await loadAll(`${name}.csv`, resave(plain, settings), "--encoding", settings.encoding ?? "utf-8");
  return expectStored(Object.keys(SETTINGS), ordinary);
});

check("fragile text survives in an untouched export, and in a spreadsheet with --spreadsheet", async () => {
  const { point, comma, unprotected } = await exportsMade();
  const files = {
    unprotected,
    untouched: comma,
    point: resave(point, SETTINGS.american),
    comma: resave(comma, SETTINGS.german),
  };
  for (const [name, content] of Object.entries(files)) await loadAll(`${name}.csv`, content);
  return expectStored(Object.keys(files), [...fragile, ...ordinary]);
});

check("rows whose keys a spreadsheet has changed are rejected", async () => {
  const { stderr } = await load("damaged.csv", resave((await exportsMade()).unprotected, SETTINGS.german));
  expect(stderr).toContain('id: "10" was "0010" before a spreadsheet made it a number');
  return expectStored(["damaged"], ordinary);
});

check("an ambiguous number is rejected, and its correction survives a repeated import", async () => {
  const grouped = resave((await exportsMade()).plain, { ...SETTINGS.german, groupsDigits: true });
  expect((await load("grouped.csv", grouped)).stderr).toContain('weight: "1.375" is ambiguous in an edited file');
  const file = path("grouped.rejected.csv");
  const corrected = readFileSync(file, "utf8").replace(/;(-?\d+\.\d{3});/g, ";$1,00;");
  writeFileSync(file, corrected);
  await load("grouped.csv", grouped);
  expect(readFileSync(file, "utf8")).toBe(corrected);
  await loadAll("grouped.rejected.csv", corrected);
  return expectStored(["grouped"], ordinary);
});

const COLUMNS = "id,memo,weight,cents,active,due,created_at,tags";
const ROWS_LITERAL = `'${JSON.stringify(fragile).replaceAll("createdAt", "created_at").replaceAll("'", "''")}'`;

check("what psql writes is imported", async () => {
  const settings = { timezone: "America/St_Johns" };
  const postgres = (await startDebianPostgres({ settings })) ?? assert.fail("this check needs: apt install postgresql");
  const psql = (command: string, ...flags: string[]): Buffer =>
    execFileSync("psql", ["-Xq", ...flags, "-c", command, `${postgres.url("postgres")}?client_encoding=UTF8`]);
  try {
    psql(`CREATE TABLE item AS SELECT * FROM json_to_recordset(${ROWS_LITERAL}) AS (id text, memo text,
      weight numeric(12, 3), cents bigint, active boolean, due date, created_at timestamptz, tags text[])`);
    await loadAll("copy.csv", psql("SET timezone = UTC; COPY item TO STDOUT CSV HEADER"), "--text", "exact");
    await loadAll("text.tsv", psql("COPY item TO STDOUT (HEADER)"));
    await loadAll("bare.tsv", psql("\\copy item TO STDOUT"), "--columns", COLUMNS);
    await loadAll(
      "marked.csv",
      psql("TABLE item", "--csv", "-P", "null=(null)"),
      "--text",
      "exact",
      "--null",
      "(null)",
    );
    await loadAll("rows.json", psql("SELECT json_agg(item) FROM item", "-At"));
  } finally {
    await postgres.stop();
  }
  return expectStored(["copy", "text", "bare", "marked", "rows"], fragile);
});

check("what sqlite3 writes is imported", async () => {
  const sqlite = (command: string, ...flags: string[]): Buffer =>
    execFileSync("sqlite3", [...flags, path("items.db"), command]);
  sqlite(`CREATE TABLE item (id TEXT, memo TEXT, weight REAL, cents INTEGER, active INTEGER, due TEXT, created_at TEXT, tags TEXT);
    INSERT INTO item SELECT ${COLUMNS.replace(/\w+/g, (name) => `value ->> '${name}'`)} FROM json_each(${ROWS_LITERAL});
    UPDATE item SET created_at = rtrim(replace(created_at, 'T', ' '), 'Z')`);
  const flags = ["--time-zone", "UTC", "--text", "exact"];
  await loadAll("lite.csv", sqlite("SELECT * FROM item", "-csv", "-header"), ...flags);
  await loadAll("lite-bare.csv", sqlite("SELECT * FROM item", "-csv"), ...flags, "--columns", COLUMNS);
  await loadAll("lite-rows.json", sqlite("SELECT * FROM item", "-json"), ...flags);
  return expectStored(["lite", "lite-bare", "lite-rows"], fragile);
});
