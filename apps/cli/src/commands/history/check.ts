/** `redoubt history check`: runs a version's acceptance tests on the stored changes. */
import type { Command } from "commander";
import { type Administration, administer, apiOf } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { print, printAdvice, printJson, printResult, printTable, shortened } from "../../output.ts";
import { packed } from "../application/app-bundle.ts";
import { type CommonOptions, subcommand, wholeNumber } from "../shared-options.ts";
import { objectsOf, readSince } from "./options.ts";
import { follow } from "../../long-actions.ts";

type Report = Awaited<ReturnType<Administration["history"]["checkStatus"]["query"]>>;

interface CheckOptions extends CommonOptions {
  readonly app?: string;
  readonly since?: string;
  readonly limit: number;
}

const PROGRESS_MS = 5_000;

export function registerCheck(history: Command): void {
  subcommand(
    history,
    "check",
    "list the stored changes that fail a version's acceptance tests; exits with 1 if any fail or cannot be judged",
  )
    .option("--app <dir>", "the application's folder; default: the current version")
    .option("--since <time>", "only changes admitted from this time on, or this long ago, such as 2h", readSince)
    .option("--limit <n>", "maximum number of changes to list", wholeNumber(0, 50_000), 1_000)
    .action(async (options: CheckOptions) => {
      const report = await administer(options.data, (administration) => check(administration, options));
      if (report.state !== "finished")
        throw new CommandFailure(`check ${report.id} did not finish: ${report.problem ?? "it was cancelled"}`);
      if (options.json) printJson(report);
      else printReport(report);
      if (report.counts.failed + report.counts.unjudged > 0) process.exitCode = 1;
    });
  subcommand(history, "cancel <check>", "stop a running check").action(async (id: string, options: CommonOptions) => {
    const summary = await apiOf(options.data).history.cancelCheck.mutate({ id });
    printResult(options.json, summary, `check ${id}: ${summary.state}`);
  });
}

async function check({ applications, history }: Administration, { app, since, limit }: CheckOptions): Promise<Report> {
  const upload = app === undefined ? undefined : await packed(app);
  if (upload) await applications.upload.mutate(upload);
  const { id } = await history.check.mutate({ hash: upload?.hash, since });
  let [shownMs, text] = [0, ""];
  const progressOf = ({ state, durationMs, progress, counts }: Report) => {
    const now = `check ${id}: ${Math.floor(100 * progress)} %, ${counts.checked} changes checked, ${counts.failed} fail`;
    if (durationMs >= shownMs + PROGRESS_MS) [shownMs, text] = [durationMs, now];
    return state === "running" && text;
  };
  await follow(() => history.checkStatus.query({ id, limit: 0 }), progressOf);
  return history.checkStatus.query({ id, limit });
}

function printChanges(title: string, changes: Report["failed"], total: number): void {
  if (changes.length === 0) return;
  print(changes.length < total ? `${title} (the first ${changes.length} of ${total}):` : `${title}:`);
  printTable(
    ["position", "admitted", "request", "operation", "caller", "objects", "check"],
    changes.map((each) => [
      each.position,
      each.at,
      shortened(each.requestId),
      each.operation,
      each.principal,
      objectsOf(each),
      each.detail === null ? each.check : `${each.check}: ${each.detail}`,
    ]),
  );
  print("");
}

function printReport({ id, version, counts, failed, unjudged, durationMs, droppedBefore }: Report): void {
  printChanges("Cannot be judged", unjudged, counts.unjudged);
  printChanges("Failed", failed, counts.failed);
  const repaired = counts.repaired > 0 ? `, ${counts.repaired} already repaired` : "";
  print(
    `check ${id}: ${counts.checked} changes tested with version ${version.version} (${shortened(version.hash)}) in ${(durationMs / 1_000).toFixed(1)} s: ` +
      `${counts.passed} passed, ${counts.failed} failed, ${counts.unjudged} cannot be judged${repaired}`,
  );
  if (droppedBefore !== null) print(`retention has dropped the history before ${droppedBefore}`);
  if (counts.unjudged > 0)
    printAdvice("the check is incomplete; read the changes that cannot be judged with: redoubt history show POSITION");
  if (counts.failed > 0)
    printAdvice(
      `plan the removal of the failed changes with: redoubt repair plan --check ${id}\nor, if they were honest, run them again with: redoubt repair plan --check ${id} --redo`,
    );
}
