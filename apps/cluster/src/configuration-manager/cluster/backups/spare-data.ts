/**
 * Deletes the journals and databases of servers that were removed, such as the temporary replicas of a rejuvenation. It does so only
 * while every remaining server of the component is up and complete, so the last copy of anything is never deleted.
 */
import { existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, renameSync, rmdirSync, rmSync } from "node:fs";
import { rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { Logger } from "pino";
import { isAlive, readProcessRecord } from "../../../adapters/supervisor/index.ts";
import { lockHolder, namedHolder } from "../../../adapters/supervisor/process-lock.ts";
import { dataLayout } from "../../../runtime/data-layout.ts";

const SERVER = /^(state-replica|state-master|traffic-regulator)-\d+$/;
const TRASH = "removed";

export type StoringComponent = "state-replica" | "state-master" | "traffic-regulator";

export interface SpareDataParts {
  readonly data: string;
  /** The node of a server of the cluster; undefined for any other name. */
  readonly nodeOf: (server: string) => string | undefined;
  /** Whether the group is complete and has finished with the servers that left it. */
  readonly isSettled: (component: StoringComponent) => Promise<boolean>;
  /** A number of servers is being changed, or a backup is reading the journals. */
  readonly isBusy: () => boolean;
  readonly log: Pick<Logger, "info">;
}

const entriesOf = (folder: string): string[] =>
  existsSync(join(folder, "./")) ? readdirSync(folder).filter((entry) => entry !== "lost+found") : [];

/** Moves the contents aside at once, so that a server that is added meanwhile starts with an empty folder. Returns the trash. */
function moveToTrash(folder: string): string[] {
  const entries = entriesOf(folder);
  if (entries.length === 0) return [];
  const trash = join(folder, TRASH);
  // The server may have left a link of that name, to have its files moved somewhere else.
  if (lstatSync(trash, { throwIfNoEntry: false })?.isDirectory() === false) rmSync(trash);
  mkdirSync(trash, { recursive: true });
  for (const entry of entries) if (entry !== TRASH) renameSync(join(folder, entry), join(trash, entry));
  return [trash];
}

/** Links and mount points stay, for the next server of that name. */
function removeIfEmpty(folder: string): void {
  try {
    rmdirSync(folder);
  } catch {
    // It is a link, a mount point or not empty.
  }
}

export class SpareData {
  readonly #parts: SpareDataParts;

  constructor(parts: SpareDataParts) {
    this.#parts = parts;
  }

  async sweep(): Promise<void> {
    const layout = dataLayout(this.#parts.data);
    for (const node of entriesOf(join(this.#parts.data, "nodes")))
      for (const server of entriesOf(layout.nodeFolder(node))) {
        const component = SERVER.exec(server)?.[1] as StoringComponent | undefined;
        if (component !== undefined) await this.#sweepServer(component, node, server);
      }
    for (const name of entriesOf(dirname(layout.postgres("any"))))
      if (/^master-\d+$/.test(name)) await this.#sweepDatabase(name);
  }

  /** The conditions are checked again after the wait; the caller then acts without another one. */
  async #mayRemove(component: StoringComponent, isUnused: () => boolean): Promise<boolean> {
    const { isBusy, isSettled } = this.#parts;
    return !isBusy() && isUnused() && (await isSettled(component)) && !isBusy() && isUnused();
  }

  async #sweepServer(component: StoringComponent, node: string, server: string): Promise<void> {
    const { data, nodeOf, log } = this.#parts;
    const layout = dataLayout(data);
    const journal = layout.journal(node, server);
    // A regulator cannot rebuild its journal from others, so its old one on another node stays.
    const isRemoved = (): boolean =>
      component === "traffic-regulator" ? nodeOf(server) === undefined : nodeOf(server) !== node;
    const lock = join(journal, "writer.lock");
    // In bubblewrap, the lock names a pid of the server's own namespace, so its start time is compared instead.
    const isRunning = (): boolean => {
      const record = readProcessRecord(layout.run, server);
      if (!record || !isAlive(record)) return false;
      return nodeOf(server) === undefined || namedHolder(lock)?.startTicks === record.startTicks;
    };
    const isUnused = (): boolean =>
      isRemoved() && entriesOf(journal).length > 0 && lockHolder(lock) === undefined && !isRunning();
    if (!(await this.#mayRemove(component, isUnused))) return;
    const [tls, stamp] = [layout.tls(node, server), layout.journalStamp(node, server)];
    for (const path of [tls, stamp, dirname(layout.directory(node, server))])
      rmSync(path, { recursive: true, force: true });
    for (const trash of moveToTrash(journal)) await rm(trash, { recursive: true, force: true });
    if (isRemoved()) for (const folder of [journal, dirname(journal)]) removeIfEmpty(folder);
    log.info({ server, node }, "deleted the journal of a removed server");
  }

  async #sweepDatabase(name: string): Promise<void> {
    const { data, nodeOf, log } = this.#parts;
    const layout = dataLayout(data);
    const folder = layout.postgres(name);
    const isRemoved = (): boolean => nodeOf(`state-${name}`) === undefined;
    const isUnused = (): boolean => {
      if (!isRemoved() || entriesOf(folder).length === 0) return false;
      const record = readProcessRecord(layout.run, `postgres-${name}`);
      return record === undefined || !isAlive(record);
    };
    if (!(await this.#mayRemove("state-master", isUnused))) return;
    // The data is elsewhere if the database's user cannot enter the data folder.
    const pointer = join(folder, "location");
    const location = existsSync(pointer) ? readFileSync(pointer, "utf8").trim() : "";
    const relocated = basename(location).startsWith("redoubt-postgres-") ? [location] : [];
    for (const path of [...moveToTrash(folder), ...relocated]) await rm(path, { recursive: true, force: true });
    if (isRemoved()) removeIfEmpty(folder);
    log.info({ database: name }, "deleted the database of a removed master");
  }
}
