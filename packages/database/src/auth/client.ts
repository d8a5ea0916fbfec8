/** Prisma client of the log-in database, made for the console's better-auth Prisma adapter. */
import { poolAdapter, transactionOptions } from "../prisma-adapter.ts";
import { PrismaClient } from "../generated/auth/client.ts";

export type AuthClient = PrismaClient;

const connectionsMax = 5;

/** Connects lazily; `$disconnect()` closes the connection. */
export function createAuthClient(url: string): AuthClient {
  return new PrismaClient({ adapter: poolAdapter(url, connectionsMax, { isStamped: true }), transactionOptions });
}
