/** `redoubt quarantine decision`: decisions, and what became of each request. */
import { setTimeout as pause } from "node:timers/promises";
import type { Command } from "commander";
import { administer } from "../../administration.ts";
import { print, printJson, printTable, shortened } from "../../output.ts";
import { type CommonOptions, subcommand, wholeNumber, withCommonOptions } from "../shared-options.ts";

const FOLLOW_MS = 1_000;

export function registerJobs(quarantine: Command): void {
  const decision = quarantine.command("decision").description("follow decisions and the requests that they run");
  withCommonOptions(
    decision
      .command("list")
      .description("list the latest decisions and their progress")
      .option("--limit <n>", "maximum number of decisions", wholeNumber(1, 50), 10),
  ).action(async ({ data, json, limit }: CommonOptions & { limit: number }) => {
    const jobs = await administer(data, (administration) => administration.quarantine.jobs.query({ limit }));
    if (json) return printJson(jobs);
    printTable(
      ["job", "decision", "by", "at", "requests", "waiting", "without success"],
      jobs.map((job) => [job.jobId, job.decision, job.by, job.at, job.total, job.waiting, job.unsuccessful]),
    );
  });
  subcommand(
    decision,
    "show <id>",
    "show the result of each request of a decision; exits with 1 if a run had no success",
  ).action(show);
  subcommand(decision, "wait <id>", "wait until every released request has run, and show the results").action(
    (id: string, options: CommonOptions) => show(id, { ...options, wait: true }),
  );
}

function show(jobId: string, { data, json, wait }: CommonOptions & { wait?: boolean }): Promise<void> {
  return administer(data, async (administration) => {
    let job = await administration.quarantine.job.query({ jobId });
    while (wait && job.waiting > 0) {
      await pause(FOLLOW_MS);
      job = await administration.quarantine.job.query({ jobId });
    }
    if (job.unsuccessful > 0) process.exitCode = 1;
    if (json) return printJson(job);
    printTable(
      ["request", "title", "client", "outcome", "reply"],
      job.results.map(({ request, outcome, replyStatus }) => [
        shortened(request.requestId),
        request.title,
        request.client,
        outcome,
        replyStatus ?? "",
      ]),
    );
    print(`${job.total - job.waiting} of ${job.total} done, ${job.unsuccessful} without success`);
  });
}
