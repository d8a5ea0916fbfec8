"use client";
import { isDecided } from "@redoubt/shared";
import { useQuery } from "@tanstack/react-query";
import { AsOf } from "@/live/as-of";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { RequestHistory } from "@/live/types";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { Facts } from "@/ui/facts";
import { CommandLine, CopyButton, Hash } from "@/ui/hash";
import { AccentLink, ParentLink } from "@/ui/link";
import { PageHeader, Section } from "@/ui/page";
import { Badge } from "@/ui/status";
import { Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { RunResult } from "../quarantine/run-result";
import { returnText, stateTones } from "../quarantine/words";
import { AttemptsTable } from "./attempts-table";
import { CancelRequest } from "./cancel-request";
import { ClientView } from "./client-view";
import { Fault } from "./fault";
import { HopsTable } from "./hops-table";
import { phaseOfState } from "./phases";
import { timelineOf } from "./timeline";
import { TimelineChart, TimelineLegend } from "./timeline-chart";
import { VersionsWritten } from "./versions-written";
import { logTones, logWords } from "./words";

/** The poll interval while the request is in flight. */
const elapsedMs = 1000;

export function RequestPanel({ requestId }: { requestId: string }) {
  const trpc = useTRPC();
  const { data, error, dataUpdatedAt } = useQuery({
    ...trpc.requests.show.queryOptions({ requestId }),
    refetchInterval: ({ state }) => (isOpen(state.data) ? elapsedMs : beatMs * 2),
  });
  return (
    <>
      <PageHeader
        title={data === undefined ? "Request" : inert(data.operation)}
        above={<ParentLink href="/requests">Requests</ParentLink>}
        sentence={
          <span className="flex items-center gap-1">
            <Hash value={requestId} digits={32} className="min-w-0 truncate" />
            <CopyButton text={requestId} label="Copy request ID" />
          </span>
        }
        actions={
          data !== undefined && (
            <>
              <span className="text-ink-faint text-xs">
                <AsOf iso={new Date(dataUpdatedAt).toISOString()} />
              </span>
              {data.log === "L1" && data.replyStatus === 202 ? (
                <Badge tone="accent">Held</Badge>
              ) : data.log === "L1" && data.quarantine !== null && isDecided(data.quarantine.state) ? (
                <Badge tone={stateTones[data.quarantine.state]}>{data.quarantine.stateTitle}</Badge>
              ) : (
                <Badge tone={logTones[data.log]}>{logWords[data.log]}</Badge>
              )}
              <CancelRequest requestId={requestId} isPending={data.log === "L3"} />
            </>
          )
        }
      />
      {data === undefined ? (
        <Unavailable error={error} what="the request">
          The regulator keeps the newest requests; versions and quarantined requests are kept longer.{" "}
          <AccentLink href="/requests">See the newest</AccentLink>
        </Unavailable>
      ) : (
        <History request={data} />
      )}
      <div className="mt-6 max-w-xl">
        <CommandLine command={`npx redoubt request show ${requestId.slice(0, 12)}`} />
      </div>
    </>
  );
}

/** True while a reply or the masters' decision is still to come. */
function isOpen(data: RequestHistory | undefined): boolean {
  if (data === undefined) return false;
  if (data.log === "L3") return true;
  const isRecent = Date.parse(data.asOf) - Date.parse(data.receivedAt) < beatMs * 5;
  return isRecent && data.log === "L2" && data.versions.length === 0;
}

function History({ request }: { request: RequestHistory }) {
  const { trace, fault, versions, hops, unknown } = request;
  const nowMs = request.log === "L3" && trace !== null ? Date.parse(request.asOf) - trace.since : null;
  const timeline = trace === null ? null : timelineOf(trace.hops, nowMs);
  return (
    <div className="flex flex-col gap-6">
      {request.runs.map((run) => (
        <RunBanner key={run.runsAs} run={run} traced={request.requestId} />
      ))}
      {unknown.length > 0 && (
        <Banner tone="idle" title="Some details are missing">
          {unknown.join(" ")}
        </Banner>
      )}
      <div className="grid grid-cols-[minmax(0,1fr)] gap-x-10 gap-y-6 lg:grid-cols-2">
        <Section id="request" title="Request">
          <RequestFacts request={request} />
        </Section>
        <Section id="client" title="Responses to the client">
          <ClientView request={request} />
        </Section>
      </div>
      {fault !== null && (
        <Section id="fault" title="Fault attribution">
          <Fault request={request} fault={fault} />
        </Section>
      )}
      {timeline !== null && (
        <Section id="time" title="Timeline">
          <TimelineChart timeline={timeline} />
          <TimelineLegend />
        </Section>
      )}
      <div className="grid grid-cols-[minmax(0,1fr)] items-start gap-x-6 gap-y-6 2xl:grid-cols-2">
        <Section id="attempts" title="Attempts and verdicts">
          <AttemptsTable request={request} />
        </Section>
        <Section id="versions" title="Versions written">
          <VersionsWritten versions={versions} isPending={request.log === "L3"} />
        </Section>
      </div>
      <details id="hops">
        <summary className="mb-2 font-semibold">Hops ({hops.length})</summary>
        <HopsTable hops={hops} />
      </details>
    </div>
  );
}

/** Links a rejected request and its run with each other. */
function RunBanner({ run, traced }: { run: RequestHistory["runs"][number]; traced: string }) {
  const { requestId, runsAs, by, at } = run;
  if (requestId === runsAs) return null;
  const [who, isRun] = [by === null ? "A reviewer" : inert(by), traced === runsAs];
  return (
    <Banner
      tone="idle"
      title={isRun ? `${who} started this run of a rejected request` : `${who} ran this request after its rejection`}
    >
      <span className="flex flex-wrap items-center gap-x-3">
        {at !== null && <Time iso={at} />}
        {!isRun && <RunResult run={run} />}
        <span>The sender gets the run's reply if it polls, or retries with the same key.</span>
        <AccentLink href={`/requests/${isRun ? requestId : runsAs}`}>
          {isRun ? "Trace of the rejected request" : "Trace of that run"}
        </AccentLink>
      </span>
    </Banner>
  );
}

function RequestFacts({ request }: { request: RequestHistory }) {
  const { client, host, receivedAt, state, summary, replyStatus, quarantine } = request;
  return (
    <Facts
      facts={[
        ["Client", inert(client)],
        [
          "Host",
          <span key="host" className="font-mono text-xs">
            {host === "unknown" ? "no longer available" : inert(host)}
          </span>,
        ],
        ["Received", <Time key="at" iso={receivedAt} />],
        [
          "Outcome",
          state === null || replyStatus !== null ? inert(summary) : `pending, ${phaseOfState[state] ?? state}`,
        ],
        ...(quarantine === null
          ? []
          : ([
              [
                "Review",
                <span key="quarantine">
                  {quarantine.stateTitle}
                  {quarantine.decidedBy !== null && ` by ${inert(quarantine.decidedBy)}`}
                  {quarantine.decidedAt !== null && (
                    <>
                      , <Time iso={quarantine.decidedAt} />
                    </>
                  )}
                  {quarantine.decisionReason !== null && `: ${inert(quarantine.decisionReason)}`}
                  {quarantine.returned !== null && `. ${returnText(quarantine.returned)}`}{" "}
                  <AccentLink href={`/quarantine/${request.requestId}`}>View evidence</AccentLink>
                </span>,
              ],
            ] as const)),
      ]}
    />
  );
}
