/** Follows and prints the backtest of a rule or a signature. */
import { setTimeout as pause } from "node:timers/promises";
import type { Administration } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { note, shortened } from "../../output.ts";

type Backtest = Awaited<ReturnType<Administration["backtests"]["get"]["query"]>>;

const POLL_MS = 200;
const PROGRESS_EVERY_MS = 1_000;
const LISTED_MAX = 10;

/** Resolves with the completed backtest. Progress goes to standard error, and Ctrl-C cancels it. */
export async function followBacktest(administration: Administration, backtestId: string): Promise<Backtest> {
  let isInterrupted = false;
  const interrupt = (): void => {
    isInterrupted = true;
  };
  process.once("SIGINT", interrupt);
  try {
    for (let reportedAt = performance.now(); ; await pause(POLL_MS)) {
      const { backtests } = administration;
      const result = await (isInterrupted
        ? backtests.cancel.mutate({ backtestId })
        : backtests.get.query({ backtestId }));
      const { state, error, verified, quarantined } = result;
      if (state === "done") return result;
      if (state !== "running") throw new CommandFailure(error ?? "the backtest was cancelled");
      if (performance.now() - reportedAt < PROGRESS_EVERY_MS) continue;
      reportedAt = performance.now();
      note(`tested ${verified.scanned + quarantined.scanned} of ${verified.total + quarantined.total} requests`);
    }
  } finally {
    process.off("SIGINT", interrupt);
  }
}

function tallyLines(kind: string, { scanned, matched, senders, since, matches }: Backtest["verified"]): string[] {
  const from = matched === 0 ? "" : `, from ${senders} ${senders === 1 ? "sender" : "senders"}`;
  return [
    `${kind} requests: ${matched} of ${scanned} match${from}${since === null ? "" : ` (tested since ${since})`}`,
    ...matches
      .slice(0, LISTED_MAX)
      .map(
        ({ requestId, at, operation, client, address }) =>
          `  ${[shortened(requestId), at, operation, client, address].join("  ")}`,
      ),
    ...(matched > LISTED_MAX ? [`  and ${matched - LISTED_MAX} more; --json lists ${matches.length}`] : []),
  ];
}

export function backtestLines({ verified, quarantined, evaluationErrors, firstEvaluationError }: Backtest): string[] {
  return [
    ...tallyLines("verified", verified),
    ...tallyLines("quarantined", quarantined),
    ...(evaluationErrors > 0 ? [`failed evaluations: ${evaluationErrors}, first at ${firstEvaluationError}`] : []),
    ...(verified.scanned === 0 ? ["no verified requests are logged, so this says nothing about false positives"] : []),
  ];
}
