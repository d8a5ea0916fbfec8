/** A real, migrated database of a manager for tests, with the feed and incidents that write to it. */
import { join } from "node:path";
import { createLogger } from "../../adapters/logging/index.ts";
import { startPostgres } from "../../adapters/postgres/index.ts";
import { makeFastTestFolder, removeTestFolder } from "../../adapters/postgres/test-folders.ts";
import { Incidents } from "../incidents/records/incidents.ts";
import { ManagerDatabase } from "../storage/database.ts";
import { ManagerFeed } from "../storage/feed.ts";

/** Generous, because the first use on a machine copies files. */
export const DATABASE_START_MS = 120_000;

export interface TestDatabase {
  readonly folder: string;
  readonly database: ManagerDatabase;
  /** A second handle on the same database, for a standby manager. */
  readonly next: ManagerDatabase;
  readonly url: string;
  readonly feed: ManagerFeed;
  readonly incidents: Incidents;
  readonly stop: () => Promise<void>;
}

export const quietLog = createLogger({ name: "test", level: "error" });

export async function startTestDatabase(): Promise<TestDatabase> {
  const folder = await makeFastTestFolder();
  const postgres = await startPostgres({ dataDirectory: join(folder, "pg"), port: 0, databases: ["redoubt"] });
  const layout = { run: join(folder, "run"), postgres: () => join(folder, "pg") };
  const url = postgres.url("redoubt");
  const open = (): ManagerDatabase => new ManagerDatabase({ layout, log: quietLog }, 0, url);
  const database = open();
  database.start();
  await database.opened;
  const feed = new ManagerFeed(database, quietLog);
  return {
    folder,
    database,
    next: open(),
    url,
    feed,
    incidents: new Incidents(database, feed, quietLog),
    async stop() {
      await database.stop();
      await postgres.stop();
      await removeTestFolder(folder);
    },
  };
}
