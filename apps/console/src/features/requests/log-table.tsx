"use client";
import { useState } from "react";
import type { LogPage } from "@/live/types";
import { formatDuration } from "@/text/format";
import { inert } from "@/text/inert";
import { Hash } from "@/ui/hash";
import { NameLink, PlainLink } from "@/ui/link";
import { Empty } from "@/ui/page";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import type { LogView } from "./log";

const nothing: Record<LogView["log"], string> = {
  all: "No requests yet",
  L1: "No quarantined or invalid requests",
  L2: "No verified requests",
  L3: "No pending requests",
};

const statusLook = (status: number): string =>
  status >= 500 || status === 403 ? "font-medium text-bad" : status >= 400 ? "font-medium text-warn" : "";

export function LogTable({ page, label, className }: { page: LogPage; label: string; className?: string }) {
  const [frozen, setFrozen] = useState<LogPage | null>(null);
  // Rows do not move away under the pointer.
  const { log, entries } = frozen?.log === page.log ? frozen : page;
  // Verified requests are kept without it.
  const hasHosts = log === "L1" || log === "L3";
  if (entries.length === 0) return <Empty title={nothing[log]} />;
  return (
    <Table label={label} className={className} stacks onPresence={(present) => setFrozen(present ? page : null)}>
      <Head
        titles={[
          "Request",
          "Operation",
          "Client",
          hasHosts && "Host",
          { figures: "Status" },
          { figures: "Duration" },
          "Outcome",
          "Time",
        ]}
      />
      <tbody>
        {entries.map(({ number, requestId, operation, client, host, replyStatus, durationMs, summary, at }) => (
          <Row key={requestId ?? `${number} ${at}`} className="hover:bg-hover/60">
            <RowHeader className="whitespace-nowrap">
              {requestId === null ? (
                <span className="font-normal text-ink-faint">none</span>
              ) : (
                <PlainLink href={`/requests/${requestId}`}>
                  <Hash value={requestId} digits={12} />
                </PlainLink>
              )}
            </RowHeader>
            <Cell className="whitespace-nowrap">{operation === null ? "–" : inert(operation)}</Cell>
            <Cell data-label="Client" className="whitespace-nowrap">
              {client === null ? (
                "–"
              ) : (
                <NameLink href={`/clients/${encodeURIComponent(client)}`}>{inert(client)}</NameLink>
              )}
            </Cell>
            {hasHosts && (
              <Cell data-label="Host" className="font-mono text-xs">
                {inert(host)}
              </Cell>
            )}
            <Cell data-label="Status" numeric className={statusLook(replyStatus ?? 0)}>
              {replyStatus ?? <span className="text-ink-faint">–</span>}
            </Cell>
            <Cell data-label="Duration" numeric className="whitespace-nowrap">
              {durationMs === null ? <span className="text-ink-faint">–</span> : formatDuration(durationMs)}
            </Cell>
            <Cell className="min-w-40 text-ink-soft">{inert(summary)}</Cell>
            <Cell>
              <Time iso={at} />
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}
