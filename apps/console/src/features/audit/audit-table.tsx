"use client";
import type { Answers } from "@/live/types";
import { inert } from "@/text/inert";
import { Hash } from "@/ui/hash";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";

type AuditEntry = Answers["audit"]["list"]["entries"][number];

export function AuditTable({ entries }: { entries: readonly AuditEntry[] }) {
  return (
    <Table label="Audit log" stacks>
      <Head titles={[{ figures: "Entry" }, "At", "Who", "Action", "On", "Reason", "Chain"]} />
      <tbody>
        {entries.map((entry) => (
          <Row key={entry.number}>
            <Cell numeric data-label="Entry">
              {entry.number}
            </Cell>
            <Cell data-label="At">
              <Time iso={entry.at} />
            </Cell>
            <Cell>
              {inert(entry.actor)}
              <span className="block text-2xs text-ink-faint leading-[14px]">
                {entry.role === "" ? "" : `${entry.role}, `}
                {{ local: "command line", console: "console", token: "API token" }[entry.via]}
              </span>
            </Cell>
            <RowHeader className="font-mono text-xs">{entry.action}</RowHeader>
            <Cell data-label="On" className="max-w-64 truncate font-mono text-xs" title={inert(entry.detail)}>
              {inert(entry.subject)}
            </Cell>
            <Cell className="max-w-80 break-words">{entry.reason === null ? "" : inert(entry.reason)}</Cell>
            <Cell data-label="Chain">
              <Hash value={entry.hash} digits={8} />
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}
