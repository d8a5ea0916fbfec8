/**
 * Decides which restarts wait for a running backup. Temporary replicas and masters copy the whole state, and together
 * with a backup that slows requests down. A backup of several hosts also needs the agents and the manager until it ends.
 */
import { keepsState, type ServerComponent } from "@redoubt/protocol";
import type { Wait } from "../../membership/waits.ts";
import { type JobRunner, queuedBehind } from "../jobs/runner.ts";

/** Backups that hang or follow one another without a break must not prevent rejuvenation. */
const WAIT_MS_MAX = 60 * 60_000;

export class BackupWait {
  readonly #jobs: JobRunner;
  #sinceMs: number | undefined;

  constructor(jobs: JobRunner) {
    this.#jobs = jobs;
  }

  /** Call regularly, so that a break between two backups is noticed. */
  note(): void {
    const isRunning = this.#jobs.active("backup").length > 0;
    this.#sinceMs = isRunning ? (this.#sinceMs ?? this.#jobs.clock.monotonicMs()) : undefined;
  }

  /** @param component undefined for a node agent */
  of(component: ServerComponent | undefined): Wait | undefined {
    if (component && component !== "configuration-manager" && !keepsState(component)) return undefined;
    const [backup] = this.#jobs.active("backup");
    const nowMs = this.#jobs.clock.monotonicMs();
    return backup && nowMs - (this.#sinceMs ?? nowMs) < WAIT_MS_MAX ? queuedBehind(backup) : undefined;
  }
}
