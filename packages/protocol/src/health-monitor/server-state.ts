/**
 * The configuration manager's view of one server, from two sources: the node agent's process detector, which sees an
 * exit immediately, and the server's own reports, which also stop when it hangs or is partitioned. Pure; other code
 * acts on the verdict.
 */
import type { ServerReport, ServerState } from "@redoubt/shared";
import { livenessAfter } from "./failure-detector.ts";

export interface ServerEvidence {
  /** The node agent's newest report; undefined before the first. */
  readonly report: Pick<ServerReport, "state" | "lastExit" | "replay"> | undefined;
  /** The user or the action that had it stopped, if that is known. */
  readonly stoppedBy?: string | undefined;
  /** True if this process was ordered to be discarded. */
  readonly discarded: boolean;
  /** The process's own newest report; undefined before its first. */
  readonly health: { readonly ready: boolean; readonly silentMs: number; readonly periodMs: number } | undefined;
  /** Since the process was started or its replay last advanced, as far as the observer has watched. */
  readonly runningMs: number;
}

export interface ServerVerdict {
  readonly state: ServerState;
  /** One sentence for display. */
  readonly cause: string;
}

/** A process that has not reported by then will not get ready by itself. */
const START_LIMIT_MS = 60_000;

/** The `stoppedBy` of a stop that stands for a crash, and so raises the alert of one. */
export const SIMULATED_CRASH = "the tour";

export function judgeServer({ report, stoppedBy, discarded, health, runningMs }: ServerEvidence): ServerVerdict {
  if (report === undefined) return { state: "unknown", cause: "its node agent has not reported yet" };
  if (report.state === "exited")
    return { state: "down", cause: `its process ended: ${report.lastExit?.cause ?? "cause unknown"}` };
  if (report.state === "stopped" && stoppedBy === SIMULATED_CRASH)
    return { state: "down", cause: `its process ended: killed by ${SIMULATED_CRASH}` };
  if (report.state === "stopped") return { state: "down", cause: `stopped by ${stoppedBy ?? "an administrator"}` };
  if (report.state === "isolated")
    return {
      state: "discarded",
      cause: "isolated: its certificate is revoked, and it is frozen while its memory is kept",
    };
  if (discarded) return { state: "discarded", cause: "discarded: it gets no more work and its certificate is revoked" };
  if (report.state === "starting") return { state: "starting", cause: "its process is being started" };
  if (health === undefined && report.replay) {
    return runningMs < START_LIMIT_MS
      ? { state: "starting", cause: "it is replaying its journal" }
      : { state: "down", cause: `the replay of its journal has made no progress for ${START_LIMIT_MS / 1000} s` };
  }
  if (health === undefined) {
    return runningMs < START_LIMIT_MS
      ? { state: "starting", cause: "its process runs and has not reported yet" }
      : { state: "down", cause: `its process runs but has not reported within ${START_LIMIT_MS / 1000} s` };
  }
  const liveness = livenessAfter(health.silentMs, health.periodMs);
  if (liveness === "up") {
    return health.ready
      ? { state: "up", cause: "reports regularly" }
      : { state: "starting", cause: "reports that it is not ready yet" };
  }
  const seconds = (health.silentMs / 1000).toFixed(1);
  return { state: liveness, cause: `silent for ${seconds} s although its process runs` };
}
