/** Connection of a state master to its own database. */
import { poolAdapter, transactionOptions } from "../prisma-adapter.ts";
import { PrismaClient } from "../generated/master/client.ts";
import { MasterStore } from "./master-store.ts";

/** One connection writes while the others serve queries. */
const connectionsMax = 4;

/** Connects lazily, and reconnects after a database restart. `close()` disconnects. */
export function openMasterStore(url: string): { store: MasterStore; close: () => Promise<void> } {
  const client = new PrismaClient({ adapter: poolAdapter(url, connectionsMax), transactionOptions });
  return { store: new MasterStore(client), close: () => client.$disconnect() };
}
