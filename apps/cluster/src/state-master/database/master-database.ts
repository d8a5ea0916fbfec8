/** A state master's Postgres: started or adopted, migrated, opened, watched. */
import { type MasterStore, migrateDeploy, migrationsDirectory, openMasterStore } from "@redoubt/database";
import { DatabaseKeeper } from "../../adapters/postgres/index.ts";
import { externalDatabases } from "../../runtime/databases.ts";
import { recordProcess } from "../../runtime/record-process.ts";
import type { ComponentBasis } from "../../server-base/component.ts";
import { GivenDatabase } from "../../server-base/given-database.ts";

/** A master that is not separated supervises its database itself. */
function ownKeeper(server: ComponentBasis["server"], instance: string, onChange: () => void): DatabaseKeeper {
  const { settings } = server.environment;
  return new DatabaseKeeper({
    database: "redoubt",
    externalUrl: externalDatabases(server.environment.data)[instance],
    embedded: {
      dataDirectory: server.layout.postgres(instance),
      port: Number(settings.postgresPort ?? 0),
      onPid: (pid) => recordProcess(server.layout.run, `postgres-${instance}`, pid),
      onLog: (line: string) => server.log.info({ postgres: instance }, line),
    },
    onState: (state) => {
      server.log.info({ state }, "database");
      onChange();
      if (state.kind === "up" && state.pid !== undefined)
        recordProcess(server.layout.run, `postgres-${instance}`, state.pid);
    },
  });
}

/** Waits for this master's Postgres in the background, and opens the store once it is up and migrated. */
export function keepMasterDatabase({ server }: ComponentBasis, onChange: () => void) {
  const { settings, server: name } = server.environment;
  const instance = settings.postgres ?? name;
  let opened: { store: MasterStore; close: () => Promise<void> } | undefined;
  const keeper =
    settings.givenFiles === undefined
      ? ownKeeper(server, instance, onChange)
      : new GivenDatabase(settings.givenFiles, onChange);
  const own = keeper instanceof DatabaseKeeper ? keeper : undefined;
  const start = async (): Promise<void> => {
    try {
      await keeper.start();
      await migrateDeploy(keeper.url(), migrationsDirectory("master"));
      opened = openMasterStore(keeper.url());
    } catch (error) {
      server.log.error(
        { error: error instanceof Error ? error.message : error },
        "the database did not start; trying again",
      );
      setTimeout(() => void start(), 2_000).unref();
    }
  };
  return {
    reportFailure: () => own?.reportFailure(),
    start: () => void start(),
    store: () => opened?.store,
    processes: () => {
      const state = own?.state;
      return state?.kind === "up" && state.pid !== undefined ? [{ name: `postgres-${instance}`, pid: state.pid }] : [];
    },
    async stop() {
      await opened?.close();
      await keeper.stop({ leaveRunning: settings.keepDatabase === "true" });
    },
  };
}
