/** `redoubt test drill`: injects attacks and faults into a running cluster and reports the results. */
import { setTimeout as pause } from "node:timers/promises";
import { DRILL_TITLES } from "@redoubt/adversary/drill-titles";
import { TRPCClientError } from "@trpc/client";
import { Argument, type Command, InvalidArgumentError } from "commander";
import { type Administration, administer } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { note, printJson, printTable } from "../../output.ts";
import { type CommonOptions, subcommand } from "../shared-options.ts";

const POLL_MS = 200;
/** Each answer repeats all results, on a machine that the drills keep busy. */
const POLL_OF_SEVERAL_MS = 1_000;
const LIMIT_MS = 10 * 60_000;
const LIMIT_OF_ALL_MS = 30 * 60_000;
const BUSY_LIMIT_MS = 10_000;
const DOWN_LIMIT_MS = 60_000;

type Run = Awaited<ReturnType<Administration["drills"]["result"]["query"]>>;
type Report = Run["results"][number];

/** Passed: detected or survived, contained, with no wrong output and no client harmed; or not yet decidable. */
export const isPassed = ({ verdict }: Report): boolean => verdict !== "failed";

function drillNames(text: string): string {
  const name = text.toUpperCase();
  if (name === "ALL" || name === "LIST") return name;
  const unknown = name.split(",").find((each) => DRILL_TITLES.every((known) => known.name !== each));
  if (unknown === undefined) return name;
  const names = DRILL_TITLES.map((known) => known.name).join(", ");
  throw new InvalidArgumentError(`expected all, list, or one or more of ${names}`);
}

export function registerDrill(parent: Command): void {
  subcommand(
    parent,
    "drill",
    "inject an attack or fault into a running cluster under test traffic; reports what was detected, how fast, and what clients saw. Exits with 1 if a drill fails",
  )
    .addArgument(
      new Argument("<name>", "a drill name, several names separated by commas, all, or list")
        .choices([...DRILL_TITLES.map(({ name }) => name), "all", "list"])
        .argParser(drillNames),
    )
    .action(async (names: string, options: CommonOptions) => {
      if (names === "LIST") return list(options);
      const isSingle = names !== "ALL" && !names.includes(",");
      const reports = await administer(options.data, (administration) =>
        run(administration, names, (report) => print(report, options)),
      );
      if (options.json && !isSingle) printJson({ drills: reports });
      if (!options.json) printReports(reports);
      const failed = reports.filter((report) => !isPassed(report));
      if (failed.length > 0) throw new CommandFailure(failed.map(verdictLine).join("\n"));
    });
}

function list({ json }: CommonOptions): void {
  // `open` is part of the released JSON.
  if (json) printJson(DRILL_TITLES.map(({ name, title }) => ({ drill: name, title, open: null })));
  else
    printTable(
      ["drill", "what happens"],
      DRILL_TITLES.map(({ name, title }) => [name, title]),
    );
}

function print(report: Report, { json }: CommonOptions): void {
  if (json) printJson(report);
  else note(`drill ${report.drill}: ${report.verdict}${report.reason ? `: ${report.reason}` : replacedText(report)}`);
}

const verdictLine = ({ drill, reason }: Report): string => `drill ${drill} failed${reason ? `: ${reason}` : ""}`;

function replacedText({ replacement }: Report): string {
  if (!replacement) return "";
  const { server, rebuilt, restoredInMs } = replacement;
  return `; ${server} was ${rebuilt ? "rebuilt" : "replaced"}, and fault tolerance was restored after ${restoredInMs} ms`;
}

/** Resolves when all drills have been reported; `told` is called for each as it finishes. */
async function run(
  administration: Administration,
  names: string,
  onReport: (report: Report) => void,
): Promise<readonly Report[]> {
  const { drillId } = await startWhenFree(administration, names);
  const limitMs = names === "ALL" || names.includes(",") ? LIMIT_OF_ALL_MS : LIMIT_MS;
  const limit = performance.now() + limitMs;
  let heard = 0;
  let answeredAt = performance.now();
  for (;;) {
    const now = await administration.drills.result.query({ drillId }).catch((error: unknown) => {
      // One drill kills the manager; its successor knows about the run.
      const isDown = error instanceof TRPCClientError && !error.data;
      if (!isDown || performance.now() - answeredAt > DOWN_LIMIT_MS) throw error;
      return undefined;
    });
    if (!now) {
      await pause(POLL_MS);
      continue;
    }
    answeredAt = performance.now();
    const { state, results, error } = now;
    for (const report of results.slice(heard)) onReport(report);
    heard = results.length;
    if (state === "done") return results;
    if (state === "failed") throw new CommandFailure(`drill ${names}: ${error ?? "ended without a verdict"}`);
    if (performance.now() > limit) throw new CommandFailure(`drill ${names}: no verdict in ${limitMs / 1000} s`);
    await pause(heard > 0 && limitMs === LIMIT_OF_ALL_MS ? POLL_OF_SEVERAL_MS : POLL_MS);
  }
}

/** The drill before may still be cleaning up. */
async function startWhenFree(administration: Administration, drill: string): Promise<Run> {
  const limit = performance.now() + BUSY_LIMIT_MS;
  for (;;) {
    try {
      return await administration.drills.start.mutate({ drill });
    } catch (error) {
      const isBusy = error instanceof TRPCClientError && error.data?.code === "CONFLICT";
      if (!isBusy || performance.now() > limit) throw error;
      await pause(POLL_MS);
    }
  }
}

const milliseconds = (duration: number | null): string => (duration === null ? "–" : `${duration} ms`);

function printReports(reports: readonly Report[]): void {
  printTable(
    ["drill", "verdict", "detected", "contained", "wrong replies", "harmed", "requests", "detected by"],
    reports.map((report) => [
      report.drill,
      report.verdict,
      report.detected ? milliseconds(report.detectedInMs) : "no",
      milliseconds(report.containedInMs),
      report.wrongReplyReleased + (report.evidence?.leakedReplies ?? 0),
      report.bystandersHarmed,
      report.requests,
      report.by ?? "–",
    ]),
  );
}
