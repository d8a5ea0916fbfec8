"use client";
/** Which versions were read, by whom, and what became of the reader's own changes. */
import type { FoundRead } from "@/live/types";
import { formatCount } from "@/text/format";
import { inert } from "@/text/inert";
import { Hash } from "@/ui/hash";
import { PlainLink } from "@/ui/link";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { addressOfObject, addressOfRequest } from "./search";
import { versionTones } from "./version-tones";

interface ReadsTableProps {
  reads: readonly FoundRead[];
  onPresence: (present: boolean) => void;
}

export function ReadsTable({ reads, onPresence }: ReadsTableProps) {
  return (
    <Table label="Reads" stacks onPresence={onPresence}>
      <Head
        titles={["Object", { figures: "Version read" }, "Operation", "Request", "Its writes", "Executed by", "At"]}
      />
      <tbody>
        {reads.map((read) => (
          <Row key={`${read.requestId} ${read.executionServer} ${read.object}`} className="hover:bg-hover/60">
            <RowHeader className="max-w-64 truncate">
              <PlainLink href={addressOfObject(read.object)}>{inert(read.object)}</PlainLink>
            </RowHeader>
            <Cell data-label="Version read" numeric>
              {read.number === 0 ? "did not exist" : formatCount(read.number)}
            </Cell>
            <Cell data-label="Operation" className="whitespace-nowrap">
              {inert(read.operation)}
            </Cell>
            <Cell data-label="Request">
              <PlainLink href={addressOfRequest(read.requestId)}>
                <Hash value={read.requestId} />
              </PlainLink>
            </Cell>
            <Cell data-label="Its writes">
              {read.status === "read" ? (
                <span className="text-ink-faint">none</span>
              ) : (
                <Status tone={versionTones[read.status]}>{read.status}</Status>
              )}
            </Cell>
            <Cell data-label="Executed by" className="whitespace-nowrap">
              {read.executionServer}
            </Cell>
            <Cell data-label="At">
              <Time iso={read.at} />
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}
