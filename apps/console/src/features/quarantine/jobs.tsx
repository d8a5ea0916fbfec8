"use client";
/** Decisions with their progress: the latest ones, and one with a result for each request. */
import { reviewTitle } from "@redoubt/shared";
import { useQuery } from "@tanstack/react-query";
import { History } from "lucide-react";
import Link from "next/link";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { formatCount, plural } from "@/text/format";
import { inert } from "@/text/inert";
import { Dialog } from "@/ui/dialog";
import { DialogButton } from "@/ui/forms/dialog-host";
import { CommandLine } from "@/ui/hash";
import { PageHeader } from "@/ui/page";
import { ProgressBar } from "@/ui/progress";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import type { Decided } from "./decision-dialog";
import { RunResult } from "./run-result";
import { senderOf, stateTones } from "./words";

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
  return (
    <DialogButton
      look="ghost"
      dialog={(close) => (
        <Dialog open onOpenChange={close} title="Latest decisions">
          <JobList />
        </Dialog>
      )}
    >
      <History aria-hidden className="size-4" />
      Decisions
    </DialogButton>
  );
}

function JobList() {
  const { data: jobs, error } = useQuery({
    ...useTRPC().quarantine.jobs.queryOptions({ limit: 10 }),
    refetchInterval: beatMs,
  });
  if (jobs === undefined) return <Unavailable error={error} what="the decisions" />;
  if (jobs.length === 0) return <p className="text-ink-soft">None yet.</p>;
  return (
    <ul className="flex flex-col gap-2">
      {jobs.map((job) => (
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
  );
}

const useJob = (jobId: string) =>
  useQuery({
    ...useTRPC().quarantine.job.queryOptions({ jobId }),
    refetchInterval: ({ state }) => (state.data?.waiting === 0 ? false : followMs),
  });

/** The reviewer has moved on to the next request, and still learns what became of the last one. */
export function LastDecision({ done, onOpen }: { done: Decided; onOpen: (requestId: string) => void }) {
  const { requests, state, jobId, runs } = done;
  const [first] = requests;
  return (
    <span className="flex min-w-0 items-center gap-2 py-1">
      <Status tone={stateTones[state]}>{state === "new" ? "Reopened" : reviewTitle(state, runs.length > 0)}:</Status>
      {first !== undefined && requests.length === 1 ? (
        <button type="button" className={`truncate ${link}`} onClick={() => onOpen(first.requestId)}>
          {inert(first.title)}
        </button>
      ) : (
        plural(requests.length, "request")
      )}
      {jobId !== null && runs.length > 0 && <Outcome jobId={jobId} />}
    </span>
  );
}

function Outcome({ jobId }: { jobId: string }) {
  const { data: job } = useJob(jobId);
  if (job === undefined) return null;
  const [only] = job.total === 1 ? job.results : [];
  return (
    <Link href={`/quarantine/jobs/${jobId}`} prefetch={false}>
      {only ? <RunResult run={only} /> : <JobState job={job} />}
    </Link>
  );
}

export function JobPanel({ jobId }: { jobId: string }) {
  const { data: job, error } = useJob(jobId);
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
              <Cell data-label="Client">{senderOf(request)}</Cell>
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
