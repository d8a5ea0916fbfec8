/** Stops a removed state master's Postgres, which a master otherwise leaves running for its next process. */
import type { ServerOrder } from "@redoubt/shared";
import { readProcessRecord, signalProcess, stop } from "../adapters/supervisor/index.ts";

const SHUTDOWN_MS = 20_000;

/** Stops the embedded Postgres of a removed server, if it has one. Its data folder stays. */
export async function stopDatabaseOf({ settings }: ServerOrder, runDirectory: string): Promise<void> {
  const record = settings.postgres && readProcessRecord(runDirectory, `postgres-${settings.postgres}`);
  // SIGINT is Postgres's fast shutdown, which does not wait for clients.
  if (record && signalProcess(record, "SIGINT")) await stop(record, { graceMs: SHUTDOWN_MS });
}
