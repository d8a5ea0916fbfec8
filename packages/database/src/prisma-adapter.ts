/** What every Prisma client here is made with: a pool, the schema that holds its tables, and transaction defaults. */
import { PrismaPg } from "@prisma/adapter-pg";
import { Debug } from "@prisma/client/runtime/client";
import { Debug as AdapterDebug } from "@prisma/driver-adapter-utils";
import { connectTimeoutMs, Pool } from "./connection.ts";
import { schemaOf } from "./session.ts";

export const transactionOptions = {
  /** Wait for a pooled connection (ms). Prisma's defaults of 2 and 5 seconds are short for a busy machine with five databases. */
  maxWait: 15_000,
  /** From begin to commit (ms). */
  timeout: 30_000,
  /** Not the server's default: a read that follows an advisory lock must see what the previous holder committed. */
  isolationLevel: "ReadCommitted",
} as const;

const DEBUG_ENTRIES = 100;
const DEBUG_LOGS = [Debug("redoubt:padding"), AdapterDebug("redoubt:padding")];

/** Prisma and its adapter keep their last debug entries for crash reports, with the values of up to a hundred statements. */
export function forgetStatements(): void {
  for (const debug of DEBUG_LOGS) for (let count = 0; count < DEBUG_ENTRIES; count++) debug("");
}

type Adapter = Pick<PrismaPg, "provider" | "adapterName" | "connect">;

/** Prisma qualifies every table with `public` unless its adapter names a schema, so the first connection looks it up. */
export function poolAdapter(
  url: string,
  connectionsMax: number,
  { timeoutMs = connectTimeoutMs, isStamped = false } = {},
): Adapter {
  return {
    provider: "postgres",
    adapterName: "@prisma/adapter-pg",
    async connect() {
      const pool = new Pool(url, connectionsMax, timeoutMs, { isStamped });
      try {
        return await new PrismaPg(pool, { schema: await schemaOf(pool), disposeExternalPool: true }).connect();
      } catch (error) {
        await pool.end();
        throw error;
      }
    },
  };
}
