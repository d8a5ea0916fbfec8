"use client";
/** The part of the page Rules with what the regulator has learned. */
import { useQuery } from "@tanstack/react-query";
import { useQueryState } from "nuqs";
import { useTRPC } from "@/live/trpc";
import { formatCount, formatDuration } from "@/text/format";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { DialogButton } from "@/ui/forms/dialog-host";
import { urlText } from "@/ui/forms/url-state";
import { Hash } from "@/ui/hash";
import { NameLink } from "@/ui/link";
import { Empty, Section } from "@/ui/page";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { TypedFilter } from "@/ui/typed-filter";
import { Unavailable } from "@/ui/unavailable";
import { usePermission } from "../shell/use-permission";
import { PauseDialog } from "./dialogs";
import { SignaturesTable } from "./signatures-table";
import { type Overview, pausables } from "./words";

/** No event reports hits or the progress of learning. */
const pollMs = 4_000;
const rowsMax = 200;
/** Fewer are read faster than searched. */
const searchedFrom = 5;

export function SignaturesPanel() {
  const { data, error } = useQuery({ ...useTRPC().signatures.overview.queryOptions(), refetchInterval: pollMs });
  const mayPause = usePermission("defence.pause");

  const switches = (["learning", "blocking"] as const).map((what) => {
    const isPaused = data?.paused.some((pause) => pause.what === what) ?? false;
    return (
      <DialogButton
        key={what}
        size="sm"
        dialog={(close) => <PauseDialog what={what} paused={!isPaused} onClose={close} />}
      >
        {isPaused ? "Resume" : "Pause"} {pausables[what].name}…
      </DialogButton>
    );
  });
  return (
    <Section id="signatures" title="Signatures" className="mt-8 scroll-mt-4">
      <div className="-mt-1 mb-3 flex flex-wrap items-end justify-between gap-x-6 gap-y-2">
        <p className="text-ink-soft">
          What the traffic regulator has learned from attacks. A match of a learned pattern never blocks its sender.
        </p>
        {mayPause && data !== undefined && <div className="flex flex-wrap gap-2">{switches}</div>}
      </div>
      {data === undefined ? <Unavailable error={error} what="the signatures" /> : <Lists data={data} />}
    </Section>
  );
}

function Lists({ data }: { data: Overview }) {
  const [text, search] = useQueryState("text", urlText());
  const shown = data.signatures
    .filter(({ signatureId, operation, summary, requestId, mode }) =>
      [signatureId, operation, summary, requestId, mode].join(" ").toLowerCase().includes(text.toLowerCase()),
    )
    .slice(0, rowsMax);
  const total = data.signatures.length;
  const count = shown.length < total ? `${formatCount(shown.length)} of ${formatCount(total)} shown` : undefined;
  return (
    <div className="flex flex-col gap-3">
      {!data.isComplete && (
        <Banner tone="warn" title="The traffic regulator does not answer" urgent>
          Only exact signatures are listed. This page retries automatically.
        </Banner>
      )}
      {(total > searchedFrom || text !== "") && (
        <TypedFilter
          label="Search signatures"
          value={text}
          onSettle={search}
          placeholder="operation, field, mode or ID"
          hint={count}
          className="max-w-xs"
        />
      )}
      {shown.length > 0 ? (
        <SignaturesTable signatures={shown} />
      ) : total > 0 ? (
        <Empty title="No signature matches this search" />
      ) : (
        <Empty title="No signatures">They are learned when a request is quarantined as an attack.</Empty>
      )}
      {data.learning.length > 0 && (
        <details id="learning">
          <summary className="mb-2 font-medium">Recent learning ({data.learning.length})</summary>
          <LearningTable reports={data.learning} />
        </details>
      )}
    </div>
  );
}

const tones = { queued: "idle", running: "accent", done: "good", skipped: "warn" } as const;

function LearningTable({ reports }: { reports: Overview["learning"] }) {
  return (
    <Table label="Recent learning" stacks>
      <Head
        titles={[
          "Attack",
          "Operation",
          "Queued",
          "State",
          { figures: "Shadow runs" },
          { figures: "Duration" },
          "Result",
        ]}
      />
      <tbody>
        {reports.map(({ requestId, operation, queuedAt, state, runs, durationMs, note }) => (
          <Row key={requestId}>
            <RowHeader>
              <NameLink href={`/quarantine/${requestId}`}>
                <Hash value={requestId} />
              </NameLink>
            </RowHeader>
            <Cell data-label="Operation">{inert(operation)}</Cell>
            <Cell data-label="Queued" className="text-ink-soft">
              <Time iso={new Date(queuedAt).toISOString()} />
            </Cell>
            <Cell data-label="State">
              <Status tone={tones[state]}>{state}</Status>
            </Cell>
            <Cell data-label="Shadow runs" numeric>
              {runs}
            </Cell>
            <Cell data-label="Duration" numeric>
              {durationMs === null ? "–" : formatDuration(durationMs)}
            </Cell>
            <Cell className="text-ink-soft">{note}</Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}
