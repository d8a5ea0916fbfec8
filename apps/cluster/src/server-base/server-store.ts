/** Opens the store behind a server's journal, and decides what the process does when that store fails. */
import { randomInt } from "node:crypto";
import { statfsSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { Journal } from "../adapters/journal/index.ts";
import { DiskStore, isShortage, type StoreMemory } from "../adapters/store/disk-store.ts";
import { STORE_FOLDER } from "../adapters/store/store-folder.ts";
import { tryOr } from "../adapters/try-or.ts";
import type { ServerProcess } from "../runtime/server-process.ts";

const EXIT_CODE = 74;
const RETRY_MS = 1_000;
/** Servers that share a disk should not restart together. */
const RESTART_SPREAD_MS = 30_000;
/** An unwritable store may hold this many commits' worth of rows in memory. */
const UNWRITABLE_LOAD_MAX = 8;

/** The journal's lock also guards the store. Waits while the disk is full. */
export async function openServerStore(
  server: ServerProcess,
  journal: Journal,
  memory: StoreMemory,
): Promise<DiskStore> {
  const { log } = server;
  const directory = join(journal.directory, STORE_FOLDER);
  for (;;) {
    try {
      const store: DiskStore = await DiskStore.open({
        directory,
        memory,
        onDiscarded: (reason) => log.warn({ reason }, "the store is unreadable, and is rebuilt from the journal"),
        onDamaged: ({ message: reason }) => {
          log.fatal({ reason }, "the store is damaged; this server restarts to rebuild it from the journal");
          process.exit(EXIT_CODE);
        },
        onUnwritable: (reason) => {
          log.error({ reason }, "the store cannot be written; this server restarts when the disk has space");
          void restartWithSpace(server, store, 2 * (memory.bufferBytes + memory.commitBytes));
        },
      });
      server.onStop(() => store.close());
      return store;
    } catch (error) {
      if (!isShortage(error)) throw error;
      log.error({ directory }, "the store cannot be opened until the disk has space");
      await pause(RETRY_MS);
    }
  }
}

/** The engine must be reopened after a failed write. Until that can succeed, the server goes on serving reads. */
async function restartWithSpace({ log }: ServerProcess, store: DiskStore, neededBytes: number): Promise<void> {
  for (let leftMs = randomInt(RESTART_SPREAD_MS); leftMs >= 0 && store.load < UNWRITABLE_LOAD_MAX;) {
    await pause(RETRY_MS, undefined, { ref: false });
    const disk = tryOr(() => statfsSync(store.directory), undefined);
    if (!disk || disk.bavail * disk.bsize >= neededBytes) leftMs -= RETRY_MS;
  }
  log.fatal("restarting to reopen the store");
  process.exit(EXIT_CODE);
}
