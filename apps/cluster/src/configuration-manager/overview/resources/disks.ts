/** Watches every file system that holds a part of the data folder, and marks the servers whose journal cannot be written. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { FileSystemReader, type FileSystemReading } from "../../../adapters/disk/file-systems.ts";
import { tryOr } from "../../../adapters/try-or.ts";
import { dataLayout } from "../../../runtime/data-layout.ts";
import type { Finding, ResourceCheck } from "../health/finding.ts";
import type { Registry } from "../../membership/registry.ts";
import type { DiskStatus } from "./types.ts";

const CHECK_MS = 5_000;
const MIB = 1024 * 1024;
/** Space is low below a tenth of the disk, kept within these bounds. */
const LOW_SHARE = 0.1;
const LOW_BYTES_MIN = 128 * MIB;
const LOW_BYTES_MAX = 10 * 1024 * MIB;
const LOW_INODES_MAX = 100_000;
/** A disk that is low recovers only this far above the threshold, so that the warning does not flap. */
const RECOVERY_FACTOR = 1.2;
const WITH_JOURNAL: readonly string[] = ["state-replica", "state-master", "traffic-regulator"];

export interface DiskParts {
  readonly data: string;
  readonly registry: Pick<Registry, "servers">;
}

export const formatSize = (bytes: number): string =>
  bytes < 1024 * MIB ? `${Math.floor(bytes / MIB)} MiB` : `${(bytes / 1024 / MIB).toFixed(1)} GiB`;

type Space = Pick<FileSystemReading, "sizeBytes" | "freeBytes" | "inodes" | "freeInodes">;

export function isLow({ sizeBytes, freeBytes, inodes, freeInodes }: Space, wasLow: boolean): boolean {
  const factor = wasLow ? RECOVERY_FACTOR : 1;
  const bytes = Math.min(LOW_BYTES_MAX, Math.max(LOW_BYTES_MIN, sizeBytes * LOW_SHARE));
  const lacksBytes = sizeBytes > 0 && freeBytes < bytes * factor;
  return lacksBytes || freeInodes < Math.min(LOW_INODES_MAX, inodes * LOW_SHARE) * factor;
}

export class Disks implements ResourceCheck {
  readonly #parts: DiskParts;
  readonly #reader = new FileSystemReader();
  #disks: readonly DiskStatus[] = [];
  #nextAtMs = 0;

  constructor(parts: DiskParts) {
    this.#parts = parts;
  }

  get status(): readonly DiskStatus[] {
    return this.#disks;
  }

  get findings(): Finding[] {
    return this.#disks.flatMap(({ path, state, fault, servers, ...space }): Finding[] => {
      if (state === "ok") return [];
      const inodes = space.inodes > 0 ? `, ${space.freeInodes} of ${space.inodes} inodes` : "";
      const journals = servers.length > 0 ? `; holds the journals of ${servers.join(", ")}` : "";
      const detail = `${formatSize(space.freeBytes)} of ${formatSize(space.sizeBytes)}${inodes} free${journals}`;
      const title = `The disk at ${path} ${fault ?? "is nearly full"}`;
      return state === "low"
        ? [{ kind: "disk-low", subject: path, level: "warning", severity: "warning", title, detail }]
        : [{ kind: "disk-unwritable", subject: path, level: "degraded", severity: "critical", title, detail }];
    });
  }

  async poll(nowMs: number): Promise<void> {
    if (nowMs < this.#nextAtMs) return;
    this.#nextAtMs = nowMs + CHECK_MS;
    await this.check();
  }

  async check(): Promise<void> {
    const { data, registry } = this.#parts;
    const layout = dataLayout(data);
    const journals = registry.servers
      .filter(({ component }) => WITH_JOURNAL.includes(component))
      .map((view) => ({ view, folder: layout.journal(view.node, view.server) }));
    const readings = await this.#reader.read([
      data,
      layout.run,
      layout.logs,
      layout.applications,
      layout.isolated,
      ...new Set(registry.servers.map(({ node }) => layout.nodeFolder(node))),
      ...journals.map(({ folder }) => folder),
      ...databaseFolders(data),
    ]);
    for (const { view, folder } of journals) {
      const disk = readings.find(({ folders }) => folders.includes(folder));
      view.diskFault = disk?.fault ? `the disk at ${disk.path} ${disk.fault}` : undefined;
    }
    this.#disks = readings.map((reading) => {
      const { folders, ...figures } = reading;
      const wasLow = this.#disks.some(({ path, state }) => path === reading.path && state !== "ok");
      return {
        ...figures,
        state: reading.fault !== null ? "unwritable" : isLow(reading, wasLow) ? "low" : "ok",
        servers: journals.filter(({ folder }) => folders.includes(folder)).map(({ view }) => view.server),
      };
    });
  }
}

/** What cannot be read is checked as a folder itself: one failed disk must not stop the check of all disks. */
function databaseFolders(data: string): string[] {
  const root = dataLayout(data).postgresInstances;
  try {
    return readdirSync(root, { withFileTypes: true })
      .filter((entry) => !entry.isFile())
      .map(({ name }) => locationOf(join(root, name)));
  } catch {
    return [root];
  }
}

/** A bundled database may lie outside the data folder, at the path in its file `location`. */
function locationOf(folder: string): string {
  return tryOr(() => readFileSync(join(folder, "location"), "utf8").trim(), folder);
}
