/** Runs the core's erasure jobs in a thread, and has the journal replace the records that the thread has rewritten. */
import { Worker } from "node:worker_threads";
import type { ErasureEffect, ErasureJob, ErasureResult, StateReplica } from "@redoubt/protocol";
import { isUndecidedFile } from "@redoubt/shared";
import type { Logger } from "pino";
import { type Journal, SnapshotFolder } from "../../adapters/journal/index.ts";
import { messageOf } from "../../archive/file-errors.ts";
import type { ReplicaHistory } from "../horizon/replica-history.ts";
import type { StoreUpkeep } from "../store-upkeep.ts";
import type { ErasureThreadMessage, ErasureThreadOrder } from "./erasure-thread.ts";

/** One file, as the servers' programs are (bundle-servers.mjs). */
const PROGRAM = new URL("../../servers/erasure-thread.cjs", import.meta.url);
/** A ceiling. Its memory grows only with the plans. */
const RESOURCE_LIMITS = { maxOldGenerationSizeMb: 2_048, maxYoungGenerationSizeMb: 16 };

export interface RunnerParts {
  readonly journal: Journal;
  readonly log: Logger;
  readonly history: Pick<ReplicaHistory, "whenIdle" | "hasDropped">;
  readonly upkeep: Pick<StoreUpkeep, "journalErased" | "lastErasure">;
  readonly ended: (token: number, result: ErasureResult) => void;
}

export class ErasureRunner {
  readonly #parts: RunnerParts;
  #running: { readonly through: number; reached: number; thread?: Worker } | undefined;
  #done = 0;

  constructor(parts: RunnerParts) {
    this.#parts = parts;
  }

  /** Call after every step. Once the journal is rewritten, the replaced snapshot and the store's old values go. */
  stepped({ erasures: { done } }: StateReplica): void {
    if (done === this.#done) return;
    this.#done = done;
    if (done > 0) void this.#finish(done);
  }

  async #finish(done: number): Promise<void> {
    const { journal, history, upkeep, log } = this.#parts;
    try {
      await Promise.all([journal.sync(), history.whenIdle()]);
      if (!history.hasDropped) throw new Error("the old snapshot could not be removed");
      if (done === this.#done) upkeep.journalErased(done);
    } catch (error) {
      log.warn({ error: messageOf(error) }, "an erasure cannot be confirmed yet");
    }
  }

  /** For health reports. `erasures` is the replica's confirmation. */
  counters(core: StateReplica): Record<string, number> {
    const { journal, upkeep } = this.#parts;
    const erasures = core.missingHistory ? 0 : Math.min(core.erasures.done, upkeep.lastErasure);
    if (!this.#running) return { erasures };
    const bytesBefore = (record: number): number => journal.bytesFrom(0) - journal.bytesFrom(record);
    const { reached, through } = this.#running;
    return { erasures, erasureDoneBytes: bytesBefore(reached), erasureTotalBytes: bytesBefore(through) };
  }

  start({ token, job }: ErasureEffect): void {
    const { log, ended } = this.#parts;
    void this.close();
    const running = { through: job.through, reached: 0 };
    this.#running = running;
    const startedAt = performance.now();
    void this.#run(job)
      .catch((error): ErasureResult => ({ kind: "failed", reason: messageOf(error) }))
      .then((result) => {
        if (this.#running !== running) return;
        void this.close();
        const ms = Math.round(performance.now() - startedAt);
        if (result.kind === "planned" || result.kind === "rewritten")
          log.info({ ms }, `an erasure was ${result.kind === "planned" ? "planned" : "carried out"}`);
        else log.warn({ ms, ...result }, "an erasure did not finish, and is tried again");
        ended(token, result);
      });
  }

  async #run(job: ErasureJob): Promise<ErasureResult> {
    const { journal, history } = this.#parts;
    const running = this.#running;
    await Promise.all([journal.sync(), history.whenIdle()]);
    if (job.kind === "rewrite") {
      await journal.closeBefore(job.through);
      await new SnapshotFolder(journal.directory).removeSnapshots((file) => isUndecidedFile(file, job.snapshot));
    }
    if (!running || this.#running !== running) throw new Error("cancelled");
    const workerData: ErasureThreadOrder = { job, extent: journal.extent };
    const thread = new Worker(PROGRAM, { env: {}, execArgv: [], resourceLimits: RESOURCE_LIMITS, workerData });
    running.thread = thread;
    return new Promise((resolve, reject) => {
      thread.on("message", (message: ErasureThreadMessage) => {
        if (message.kind === "reached") running.reached = Math.max(running.reached, message.record);
        else if (message.kind === "replace") journal.rewrite(message.records).then(() => thread.postMessage(0), reject);
        else resolve(message);
      });
      thread.on("error", reject).on("exit", () => reject(new Error("the erasure thread exited")));
    });
  }

  /** Cancels the running job. */
  async close(): Promise<void> {
    const thread = this.#running?.thread;
    this.#running = undefined;
    await thread?.terminate();
  }
}
