import pg from "pg";
import { afterAll, beforeAll } from "vitest";
import { startTestPostgres, startTimeoutMs, type TestPostgres } from "./test-postgres.ts";

/** One server for the tests of a file. Call it before the file's own hooks, so that the server outlasts them. */
export function usePostgres(): Omit<TestPostgres, "stop"> {
  let postgres: TestPostgres | undefined;
  beforeAll(async () => {
    postgres = await startTestPostgres();
  }, startTimeoutMs);
  afterAll(() => postgres?.stop(), startTimeoutMs);
  const running = () => postgres as TestPostgres;
  return { database: (schema) => running().database(schema), emptyDatabase: () => running().emptyDatabase() };
}

/** Runs one statement on a connection of its own. */
export async function query<Row extends pg.QueryResultRow>(url: string, text: string, values: unknown[] = []) {
  const client = new pg.Client({ connectionString: url });
  await client.connect();
  try {
    return (await client.query<Row>(text, values)).rows;
  } finally {
    await client.end();
  }
}
