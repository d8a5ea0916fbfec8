"use client";
/** Decisions with their progress: the latest ones, and one with a result for each request. */
import { useQuery } from "@tanstack/react-query";
import Link from "next/link";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { formatCount, plural } from "@/text/format";
import { inert } from "@/text/inert";
import { CommandLine } from "@/ui/hash";
import { PageHeader, Section } from "@/ui/page";
import { ProgressBar } from "@/ui/progress";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { RunResult } from "./run-result";

type Job = Answers["quarantine"]["jobs"][number];

const followMs = 1_000;
const link = "underline underline-offset-2";
const nouns = { release: "Release", reject: "Rejection", confirm: "Rejection and block", reopen: "Reopening" } as const;

const titleOf = ({ decision, total }: Job): string => `${nouns[decision]} of ${plural(total, "request")}`;

function JobState({ job: { total, waiting, unsuccessful } }: { job: Job }) {
  const problems = unsuccessful === 0 ? "" : `, ${formatCount(unsuccessful)} without success`;
  if (waiting === 0) return <Status tone={unsuccessful === 0 ? "good" : "warn"}>Finished{problems}</Status>;
  return (
    <Status tone="accent">
      {formatCount(total - waiting)} of {formatCount(total)} done{problems}
    </Status>
  );
}

export function RecentJobs() {
  const trpc = useTRPC();
  const { data: jobs, error } = useQuery({
    ...trpc.quarantine.jobs.queryOptions({ limit: 5 }),
    refetchInterval: beatMs,
  });
  return (
    <Section id="decisions" title="Latest decisions">
      {jobs === undefined && <Unavailable error={error} what="the decisions" />}
      {jobs?.length === 0 && <p className="text-ink-soft">None yet.</p>}
      <ul className="flex flex-col gap-1.5">
        {jobs?.map((job) => (
          <li key={job.jobId} className="flex flex-wrap items-center gap-x-3">
            <Link href={`/quarantine/jobs/${job.jobId}`} className={link}>
              {titleOf(job)}
            </Link>
            <JobState job={job} />
            <span className="text-ink-faint text-xs">
              {inert(job.by)}, <Time iso={job.at} />
            </span>
          </li>
        ))}
      </ul>
    </Section>
  );
}

export function JobPanel({ jobId }: { jobId: string }) {
  const trpc = useTRPC();
  const { data: job, error } = useQuery({
    ...trpc.quarantine.job.queryOptions({ jobId }),
    refetchInterval: ({ state }) => (state.data?.waiting === 0 ? false : followMs),
  });
  const back = (
    <Link href="/quarantine" className="text-ink-faint text-xs underline-offset-2 hover:underline">
      Quarantine
    </Link>
  );
  if (job === undefined)
    return (
      <>
        <PageHeader title="Decision" above={back} />
        <Unavailable error={error} what="the decision" />
      </>
    );
  const next = job.results.find(({ outcome }) => outcome === "waiting");
  return (
    <>
      <PageHeader
        title={titleOf(job)}
        above={back}
        sentence={`Decided by ${inert(job.by)}.${next ? " Requests run one after another, in their order of arrival, also if you leave this page." : ""}`}
      />
      <div className="mb-4 flex max-w-xl flex-col gap-2">
        <p role="status" className="flex flex-wrap gap-x-3">
          <JobState job={job} />
          {next && (
            <Link href={`/requests/${next.runsAs}`} prefetch={false} className={link}>
              Waiting for {inert(next.request.title)}
            </Link>
          )}
        </p>
        <ProgressBar label="Requests done" done={job.total - job.waiting} total={job.total} />
      </div>
      <Table label="Results" stacks>
        <Head titles={["Request", "Client", "Stopped", "Result"]} />
        <tbody>
          {job.results.map(({ request, ...run }) => (
            <Row key={request.requestId}>
              <RowHeader>
                <Link href={`/quarantine/${request.requestId}`} prefetch={false} className={link}>
                  {inert(request.title)}
                </Link>
              </RowHeader>
              <Cell data-label="Client">{inert(request.client)}</Cell>
              <Cell className="text-ink-soft">
                <Time iso={request.at} />
              </Cell>
              <Cell>
                <RunResult run={run} />
              </Cell>
            </Row>
          ))}
        </tbody>
      </Table>
      <div className="mt-6 max-w-xl">
        <CommandLine command={`npx redoubt quarantine decision wait ${jobId}`} />
      </div>
    </>
  );
}
