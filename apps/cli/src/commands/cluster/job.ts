/** `redoubt job`: the manager's long jobs of every kind. */
import type { Command } from "commander";
import { type Administration, apiOf } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { printJson, printResult, printTable } from "../../output.ts";
import { type CommonOptions, duration, subcommand } from "../shared-options.ts";
import { follow } from "../../long-actions.ts";

type Job = Awaited<ReturnType<Administration["jobs"]["show"]["query"]>>;

const stateOf = ({ state, activity, progress }: Job): string =>
  `${activity ?? state}${progress?.total ? `, ${Math.floor((100 * progress.done) / progress.total)} %` : ""}`;
const describe = (job: Job): string => `${job.title} (${stateOf(job)}): ${job.detail}`;

function show(job: Job, { json }: CommonOptions): void {
  const end = job.endedAt === null ? "" : `, ended at ${job.endedAt}`;
  printResult(json, job, `${describe(job)}\nStarted by ${job.startedBy} at ${job.startedAt}${end}`);
}

export function registerJob(program: Command): void {
  const job = program.command("job").description("follow and cancel long jobs, such as repairs and degree changes");
  subcommand(job, "list", "list the running and recent jobs").action(async ({ data, json }: CommonOptions) => {
    const jobs = await apiOf(data).jobs.list.query();
    if (json || jobs.length === 0) return printResult(json, jobs, "No job has run.");
    const rows = jobs.map((each) => [each.id, each.title, stateOf(each), each.startedAt, each.detail]);
    printTable(["id", "job", "state", "started", "details"], rows);
  });
  subcommand(job, "show <id>", "show a job's progress, what it waits for, or how it ended").action(
    async (id: string, options: CommonOptions) => show(await apiOf(options.data).jobs.show.query({ id }), options),
  );
  subcommand(job, "wait <id>", "wait for the end of a job; exits with 1 unless it is done")
    .option("--timeout <duration>", "how long to wait (default: no limit)", duration)
    .action(wait);
  subcommand(job, "cancel <id>", "cancel a job; it may first finish or undo a step")
    .option("--reason <text>", "reason to record in the audit log", "no longer needed")
    .action(async (id: string, options: CommonOptions & { readonly reason: string }) =>
      show(await apiOf(options.data).jobs.cancel.mutate({ id, reason: options.reason }), options),
    );
}

async function wait(id: string, options: CommonOptions & { readonly timeout?: number }): Promise<void> {
  // A rotation changes the administration token, so each poll connects anew.
  const ask = () => apiOf(options.data).jobs.show.query({ id });
  const endsAt = performance.now() + (options.timeout ?? Number.POSITIVE_INFINITY);
  // An unknown ID fails at once.
  await ask();
  const job = await follow(ask, (now) => now.state === "running" && performance.now() < endsAt && describe(now));
  if (job.state === "done") return show(job, options);
  if (options.json) printJson(job);
  throw new CommandFailure(`${job.state === "running" ? "timed out; the job continues. " : ""}${describe(job)}`);
}
