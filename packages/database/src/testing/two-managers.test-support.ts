/** Two managers on one database, as after a fail-over that the old one has not noticed yet. */
import { afterAll, beforeAll } from "vitest";
import { type ManagerStore, openManagerStore } from "../manager/store.ts";
import { usePostgres } from "./postgres.test-support.ts";
import { startTimeoutMs } from "./test-postgres.ts";

export interface TwoManagers {
  readonly store: ManagerStore;
  readonly other: ManagerStore;
}

/** Shared by all tests of a file. The stores exist only while a test runs. */
export function useTwoManagers(): TwoManagers {
  const postgres = usePostgres();
  const stores: ManagerStore[] = [];
  beforeAll(async () => {
    const url = await postgres.database("manager");
    stores.push(openManagerStore(url), openManagerStore(url));
  }, startTimeoutMs);
  afterAll(async () => {
    for (const store of stores) await store.close();
  }, startTimeoutMs);
  const storeAt = (index: number): ManagerStore => {
    const store = stores[index];
    if (store === undefined) throw new Error("the stores are open while a test runs");
    return store;
  };
  return {
    get store() {
      return storeAt(0);
    },
    get other() {
      return storeAt(1);
    },
  };
}

/** The fixed time of events in the tests. */
export const at = new Date("2026-01-02T03:04:05.678Z");
export const later = (seconds: number): Date => new Date(at.getTime() + seconds * 1000);
