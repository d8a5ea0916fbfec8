/** A Postgres for the tests of one file, and masters' stores in it, each in a database of its own. */
import { afterAll } from "vitest";
import { openMasterStore } from "../master/client.ts";
import type { MasterStore } from "../master/master-store.ts";
import { usePostgres } from "./postgres.test-support.ts";
import { startTimeoutMs } from "./test-postgres.ts";

export function provideMasterStores(): () => Promise<{ store: MasterStore; url: string }> {
  const postgres = usePostgres();
  const closers: (() => Promise<void>)[] = [];
  afterAll(async () => {
    for (const close of closers) await close();
  }, startTimeoutMs);
  return async () => {
    const url = await postgres.database("master");
    const { store, close } = openMasterStore(url);
    closers.push(close);
    return { store, url };
  };
}
