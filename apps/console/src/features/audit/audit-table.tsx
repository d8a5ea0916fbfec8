"use client";
import type { Answers } from "@/live/types";
import { titleOf } from "@/text/format";
import { inert } from "@/text/inert";
import { Hash } from "@/ui/hash";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";

type AuditEntry = Answers["audit"]["list"]["entries"][number];

const tones = { succeeded: "good", refused: "warn", failed: "bad", unknown: "idle" } as const;

export function AuditTable({ entries }: { entries: readonly AuditEntry[] }) {
  return (
    <Table label="Audit log" stacks>
      <Head titles={[{ figures: "Entry" }, "Time", "User", "Action", "Outcome", "Reason", "Hash"]} />
      <tbody>
        {entries.map((entry) => (
          <Row key={entry.number}>
            <Cell numeric data-label="Entry">
              {entry.number}
            </Cell>
            <Cell data-label="Time">
              <Time iso={entry.at} />
            </Cell>
            <Cell>
              {inert(entry.actor)}
              <span className="block text-2xs text-ink-faint leading-[14px]">
                {entry.role === "" ? "" : `${entry.role}, `}
                {{ local: "command line", console: "console", token: "API token", link: "unsubscribe link" }[entry.via]}
              </span>
            </Cell>
            <RowHeader className="min-w-56 max-w-md break-words" title={inert(entry.detail)}>
              {inert(entry.summary)}
              <span className="block font-mono font-normal text-2xs text-ink-faint leading-[14px]">{entry.action}</span>
            </RowHeader>
            <Cell className="max-w-72 break-words">
              <Status tone={tones[entry.outcome]}>{titleOf(entry.outcome)}</Status>
              {entry.error !== null && (
                <span className="block text-2xs text-ink-soft leading-[14px]">{inert(entry.error)}</span>
              )}
            </Cell>
            <Cell className="max-w-80 break-words">{entry.reason === null ? "" : inert(entry.reason)}</Cell>
            <Cell data-label="Hash">
              <Hash value={entry.hash} digits={8} />
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}
