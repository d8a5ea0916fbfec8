/** Keeps the manager's database from growing with the age of the cluster. */
import { messageOf } from "../../archive/file-errors.ts";
import { singleFlight } from "../../runtime/async/promises.ts";
import type { ServerProcess } from "../../runtime/server-process.ts";
import type { ManagerDatabase } from "./database.ts";

const PRUNE_EVERY_MS = 60 * 60_000;

export function pruneRegularly(server: Pick<ServerProcess, "log" | "regularly">, database: ManagerDatabase): void {
  const prune = singleFlight(
    () => database.persistently((store) => store.oldRecords.prune(new Date())),
    (error) => server.log.warn({ error: messageOf(error) }, "old records could not be deleted"),
  );
  void prune();
  server.regularly(() => void prune(), PRUNE_EVERY_MS);
}
