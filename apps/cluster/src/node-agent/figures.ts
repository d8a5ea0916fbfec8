/** Resource usage of a node and its servers, sampled a few times a minute when a report is due anyway. */
import { statfsSync } from "node:fs";
import { cpus, freemem, loadavg, totalmem } from "node:os";
import type { HealthReportMessage, NodeFigures, ServerReport } from "@redoubt/shared";
import type { ProcessorReader } from "../adapters/supervisor/index.ts";

const READ_EVERY_MS = 20_000;
const CPU_EVERY_MS = 5_000;

function cpuTimes(): Pick<NodeFigures, "busyMs" | "idleMs"> {
  let [busyMs, idleMs] = [0, 0];
  for (const { times } of cpus()) {
    busyMs += times.user + times.nice + times.sys + times.irq;
    idleMs += times.idle;
  }
  return { busyMs, idleMs };
}

export class FiguresReader {
  readonly #folder: string;
  readonly #processors: Pick<ProcessorReader, "useOf">;
  /** The largest tick delay since the last reading. */
  #lagMs = 0;
  #readAt = Number.NEGATIVE_INFINITY;
  #times: (ReturnType<typeof cpuTimes> & { readonly at: number }) | undefined;
  #cpu: number | undefined;

  /** @param folder any folder on the file system to measure */
  constructor(folder: string, processors: Pick<ProcessorReader, "useOf">) {
    this.#folder = folder;
    this.#processors = processors;
  }

  /** To be called at each tick. */
  beat(lateMs: number): void {
    this.#lagMs = Math.max(this.#lagMs, lateMs);
  }

  /** For every report. */
  host(now: number): HealthReportMessage["host"] {
    const before = this.#times;
    if (before === undefined || now - before.at >= CPU_EVERY_MS) {
      this.#times = { ...cpuTimes(), at: now };
      const { busyMs, idleMs } = before ?? this.#times;
      const [busy, idle] = [this.#times.busyMs - busyMs, this.#times.idleMs - idleMs];
      // The sums fall when a CPU goes offline.
      this.#cpu = busy >= 0 && idle >= 0 && busy + idle > 0 ? busy / (busy + idle) : undefined;
    }
    const cpu = this.#cpu === undefined ? {} : { cpu: this.#cpu };
    return { ...cpu, load: loadavg()[0] ?? 0, memoryFreeBytes: freemem(), memoryTotalBytes: totalmem() };
  }

  /** Undefined while the last reading is new enough. */
  readIfDue(now: number, servers: readonly ServerReport[]): NodeFigures | undefined {
    if (now - this.#readAt < READ_EVERY_MS) return undefined;
    this.#readAt = now;
    const lagMs = this.#lagMs;
    this.#lagMs = 0;
    return {
      ...cpuTimes(),
      ...this.#disk(),
      lagMs,
      servers: servers.flatMap(({ server, pid }) => {
        const use = pid === null ? undefined : this.#processors.useOf(pid);
        return use ? [{ server, ...use }] : [];
      }),
    };
  }

  #disk(): Pick<NodeFigures, "diskUsedBytes" | "diskFreeBytes"> {
    const { blocks, bfree, bavail, bsize } = statfsSync(this.#folder);
    return { diskUsedBytes: (blocks - bfree) * bsize, diskFreeBytes: bavail * bsize };
  }
}
