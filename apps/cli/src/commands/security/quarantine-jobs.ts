/** `redoubt quarantine jobs` and `job`: decisions, and what became of each request. */
import { setTimeout as pause } from "node:timers/promises";
import type { Command } from "commander";
import { administer } from "../../administration.ts";
import { print, printJson, printTable, shortened } from "../../output.ts";
import { type CommonOptions, wholeNumber, withCommonOptions } from "../shared-options.ts";

const FOLLOW_MS = 1_000;

export function registerJobs(quarantine: Command): void {
  withCommonOptions(
    quarantine
      .command("jobs")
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
  withCommonOptions(
    quarantine
      .command("job <jobId>")
      .description("show the result of each request of a decision; exits with 1 if a run had no success")
      .option("--wait", "wait until every released request has run"),
  ).action((jobId: string, { data, json, wait }: CommonOptions & { wait?: boolean }) =>
    administer(data, async (administration) => {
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
    }),
  );
}
