/**
 * Checks the counters of a version before it is activated: all of them in one snapshot, and during the pause before the switch
 * whatever the active version has changed since.
 */
import type { ContractJson } from "@redoubt/application/internal";
import { AdministrationError } from "../../api/actor.ts";
import type { Job } from "../../cluster/jobs/job.ts";
import { working } from "../../membership/waits.ts";
import type { BuildEnd } from "./build-state.ts";
import { CounterAudit, type StoredHistory } from "./counter-audit.ts";
import { Upgrader } from "./current-values.ts";

const RETRY_MS = 1_000;

export interface CheckedVersion {
  readonly history: () => StoredHistory;
  /** The version's folder. */
  readonly bundle: string;
  readonly contract: ContractJson;
  /** The name prefixes of the types that the deployment checks. */
  readonly scanned: readonly string[];
}

type Progress = Pick<Job, "report" | "sleep" | "signal" | "stored">;

export class CounterChecks {
  readonly #version: CheckedVersion;
  readonly #upgrader: Upgrader;
  /** The counters were right at this cursor. */
  #checkedAt: string | undefined;
  #release: (() => void) | undefined;

  constructor(version: CheckedVersion) {
    this.#version = version;
    this.#upgrader = new Upgrader(version.bundle);
  }

  /** How the deployment ends, unless the counters are right after every request that has been answered. */
  async obstacle(job: Progress): Promise<BuildEnd | undefined> {
    const { contract, scanned } = this.#version;
    if (!Object.values(contract.objects).some(({ type, counters }) => counters && scanned.includes(`${type}/`)))
      return undefined;
    while (job.stored.cancelledBy === undefined)
      try {
        return await this.#check(job);
      } catch (error) {
        if (!(error instanceof AdministrationError)) throw error;
        if (error.code !== "unavailable") return { state: "failed", detail: error.message, duplicates: [] };
        await job.sleep(RETRY_MS, working(error.message));
      }
    return cancelled(job);
  }

  close(): void {
    this.#release?.();
    this.#upgrader.close();
  }

  async #check(job: Progress): Promise<BuildEnd | undefined> {
    const { contract, scanned } = this.#version;
    const [history, upgrader, from] = [this.#version.history(), this.#upgrader, this.#checkedAt];
    const cursor = await history.end({ isComplete: true });
    this.#release ??= history.hold("A check of counters", cursor);
    for (const counter of await upgrader.counters(contract)) {
      if (![counter.rows, counter.holders].some((type) => scanned.includes(`${type}/`))) continue;
      const audit = new CounterAudit({ history, contract, upgrader }, counter);
      const steps = from === undefined ? audit.compare(cursor) : audit.drift(history, from, cursor);
      let step = await steps.next();
      for (; !step.done; step = await steps.next()) {
        if (job.signal.aborted || job.stored.cancelledBy !== undefined) await steps.return([]);
        job.signal.throwIfAborted();
        if (job.stored.cancelledBy !== undefined) return cancelled(job);
        job.report(working(step.value));
      }
      if (step.value.length === 0) continue;
      const { name: invariant, field, holders, rows } = counter;
      return {
        state: "failed",
        detail: `In some ${holders} objects, ${field} differs from the total of their ${rows} objects. Correct it through a version without the invariant "${invariant}", and try again.`,
        duplicates: step.value.map((object) => ({ invariant, fields: [field], objects: [object, object] })),
      };
    }
    this.#checkedAt = cursor;
    return undefined;
  }
}

const cancelled = ({ stored }: Progress): BuildEnd => ({
  state: "cancelled",
  detail: `cancelled by ${stored.cancelledBy}`,
  duplicates: [],
});
