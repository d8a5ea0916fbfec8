import { migrateDeploy, migrationsDirectory, openMasterStore } from "@redoubt/database";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type DebianPostgres, startDebianPostgres } from "../../adapters/testing/debian-postgres.ts";
import { checkAnswers, checkNames, checkReplacements } from "./external-databases.ts";

const SLOW_START_MS = 120_000;
const MISSING = "Debian's PostgreSQL is not installed (apt install postgresql)";
const NAMES = ["master-1", "manager", "auth"];

let postgres: DebianPostgres | undefined;
beforeAll(async () => {
  postgres = await startDebianPostgres();
}, SLOW_START_MS);
afterAll(() => postgres?.stop(), SLOW_START_MS);

test("a wrong name, a wrong URL and a shared database are refused by name", () => {
  const url = "postgresql://one@db.example/bank";
  expect(() => checkNames({ manager: url, auth: `${url}2` }, NAMES)).not.toThrow();
  expect(() => checkNames({ managers: url }, NAMES)).toThrow(
    "--database managers: one of master-1, manager, auth expected",
  );
  expect(() => checkNames({ manager: "mysql://one@db.example/bank" }, NAMES)).toThrow(
    "--database manager: a URL such as postgresql://user:password@host:5432/database expected",
  );
  expect(() => checkNames({ manager: url, auth: url.replace("one", "two") }, NAMES)).toThrow(
    "--database auth: a database of its own expected, not that of manager",
  );
});

test.each([
  "postgres://one@DB.example:5432/bank",
  "postgresql://one@db.example/%62ank",
  "postgresql://one@localhost:1/bank?host=db.example&port=5432",
])("%s is refused as the database of another name, given or saved", (auth) => {
  const manager = "postgresql://one@db.example/bank";
  expect(() => checkNames({ manager, auth }, NAMES)).toThrow("not that of manager");
  expect(() => checkNames({ auth }, NAMES, { manager })).toThrow("not that of manager");
  expect(() => checkNames({ auth }, NAMES, { auth: manager })).not.toThrow();
});

test("databases of one name behind different sockets are different", () => {
  const url = "postgresql://one@localhost/bank?host=/run/";
  expect(() => checkNames({ manager: `${url}one`, auth: `${url}two` }, NAMES)).not.toThrow();
});

test("an empty database is accepted; a refusal gives the reason but not the password", async ({ skip }) => {
  if (!postgres) return skip(MISSING);
  const fresh = await postgres.create("fresh");
  await checkAnswers({ manager: fresh }, "new");
  await postgres.query("CREATE ROLE guest LOGIN PASSWORD 'a:b/c@d'");
  const foreign = await postgres.create("foreign_one");
  await migrateDeploy(foreign, migrationsDirectory("auth"));
  const latin = await postgres.create("latin", "ENCODING 'LATIN1' TEMPLATE template0");
  const cases: [string, string][] = [
    [fresh.replace("tester:a", "tester:b"), "the password is wrong"],
    [postgres.url("nothing"), "there is no database of that name: create it first"],
    [postgres.url("fresh", "guest"), "this user cannot create tables in the schema public"],
    [foreign, "it has tables already: name an empty database"],
    [latin, "the encoding must be UTF8, not LATIN1"],
  ];
  for (const [url, fault] of cases) {
    const answer = checkAnswers({ auth: url }, "new").then(String, String);
    expect(await answer).toContain(fault);
    expect(await answer).not.toMatch(/%3A|b%2Fc/);
  }
  return undefined;
});

test("an empty database cannot replace one that holds the cluster's users", async ({ skip }) => {
  if (!postgres) return skip(MISSING);
  const [used, empty, unused] = [
    await postgres.create("used"),
    await postgres.create("typo"),
    await postgres.create("unused"),
  ];
  await migrateDeploy(used, migrationsDirectory("auth"));
  await expect(checkReplacements({ auth: empty }, { auth: used })).rejects.toThrow(
    /is empty, but .* data is in used on/,
  );
  await expect(checkReplacements({ auth: used }, { auth: empty })).resolves.toBeUndefined();
  await expect(checkReplacements({ auth: empty }, { auth: unused })).resolves.toBeUndefined();
  await expect(checkReplacements({ "master-1": empty }, { "master-1": used })).resolves.toBeUndefined();
  return undefined;
});

test("every schema is made there, and a master's rows are kept", async ({ skip }) => {
  if (!postgres) return skip(MISSING);
  for (const schema of ["manager", "auth", "master"] as const) {
    const url = await postgres.create(`of_${schema}`);
    expect(await migrateDeploy(url, migrationsDirectory(schema))).not.toEqual([]);
    await checkAnswers({ manager: url }, "ours");
  }
  const { store, close } = openMasterStore(postgres.url("of_master"));
  expect(await store.appliedSlot()).toBe(0n);
  await close();
  return undefined;
});
