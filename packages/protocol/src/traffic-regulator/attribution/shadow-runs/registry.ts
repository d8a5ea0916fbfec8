/** Bookkeeping for queued, running and inconclusive shadow runs. There are only a few at a time. */
import { type ExecutionFailedMessage, type ServerName, type ShadowRunMessage, trimOldest } from "@redoubt/shared";
import type { PendingRequest } from "../../logs/index.ts";
import type { ShadowVote } from "../attribution.ts";

export interface ShadowRun {
  readonly run: string;
  readonly request: PendingRequest;
  readonly server: ServerName;
  readonly incarnation: string;
  /** The run has the process to itself. */
  readonly isProcessAlone: boolean;
  /** Its server gets no requests meanwhile, even if it holds a lease. */
  readonly holdsUpRequests: boolean;
  readonly startedAt: number;
  readonly testers: readonly ServerName[];
  readonly needed: number;
  readonly votes: Map<ServerName, ShadowVote>;
  failure: ExecutionFailedMessage["reason"] | undefined;
  failureDetail: string;
  /** Its whole process has exited, and that was a strike against the request. */
  hasCrashed?: true;
  /** The last write that was released before it started; "given" if it reads given versions instead of the newest. */
  readonly basis: object | undefined | "given";
  /** When its test failed, if it ran on the newest versions. */
  failedTestAt?: number;
  /** The message as sent, for retransmission until there is a response. */
  readonly order: ShadowRunMessage;
  againAt: number;
  readonly limitMs: number;
  /** When the run times out. Extended if its process was starved of CPU. */
  deadlineAt: number;
}

const STARTED_KEPT_MAX = 1_024;

export class ShadowRuns {
  readonly queue = new Set<PendingRequest>();
  readonly active = new Map<string, ShadowRun>();
  /** Number of inconclusive runs, and the earliest time of the next one. */
  readonly inconclusive = new Map<PendingRequest, { readonly times: number; readonly notBefore: number }>();
  /** Processes whose shadow run of the request failed: evidence against it, or against them if another one passes. */
  readonly accusers = new Map<PendingRequest, Pick<ShadowRun, "server" | "incarnation" | "basis">[]>();

  /** Since when no suitable process has been available. */
  readonly stuckSince = new Map<PendingRequest, number>();

  /** Lease holders that must finish their requests before a queued run can start. */
  readonly draining = new Set<ServerName>();

  /** `run server` of the latest runs. A run ends with t+1 verdicts, so the other testers' arrive after it. */
  readonly #started = new Set<string>();

  start(run: ShadowRun): void {
    this.queue.delete(run.request);
    this.active.set(run.run, run);
    this.#started.add(`${run.run} ${run.server}`);
    trimOldest(this.#started, STARTED_KEPT_MAX);
  }

  wasStarted(run: string, server: ServerName): boolean {
    return this.#started.has(`${run} ${server}`);
  }

  /** Number of active runs on this server. */
  at(server: ServerName): number {
    let count = 0;
    for (const run of this.active.values()) if (run.server === server) count++;
    return count;
  }

  /** Servers that are reserved for a single run. */
  get processesAlone(): ServerName[] {
    return [...this.active.values()].filter((run) => run.isProcessAlone).map(({ server }) => server);
  }

  holdsUp(server: ServerName): boolean {
    for (const run of this.active.values()) if (run.holdsUpRequests && run.server === server) return true;
    return this.draining.has(server);
  }

  activeOf(principal: string): number {
    let count = 0;
    for (const { request } of this.active.values()) if (request.record.clientId === principal) count++;
    return count;
  }

  queuedOf(principal: string): number {
    let count = 0;
    for (const request of this.queue) if (request.record.clientId === principal) count++;
    return count;
  }

  drop(request: PendingRequest): void {
    this.queue.delete(request);
    this.inconclusive.delete(request);
    this.accusers.delete(request);
    this.stuckSince.delete(request);
    for (const [name, run] of this.active) if (run.request === request) this.active.delete(name);
  }
}
