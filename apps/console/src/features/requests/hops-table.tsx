"use client";
import type { RequestHistory } from "@/live/types";
import { inert } from "@/text/inert";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { formatMs } from "./timeline";
import { eventTitle, hopTones } from "./words";

export function HopsTable({ hops }: { hops: RequestHistory["hops"] }) {
  return (
    <Table label="Hops" stacks>
      <Head titles={[{ figures: "After" }, "Server", "Event", "Detail", "At"]} />
      <tbody>
        {hops.map((hop) => (
          <Row key={`${hop.at} ${hop.ms} ${hop.event} ${hop.server}`}>
            <Cell data-label="After" numeric className="whitespace-nowrap">
              {hop.ms === null ? <span className="text-ink-faint">unknown</span> : formatMs(hop.ms)}
            </Cell>
            <RowHeader className="whitespace-nowrap">{inert(hop.server)}</RowHeader>
            <Cell className="whitespace-nowrap">
              {hop.tone === "plain" ? (
                eventTitle(hop.event)
              ) : (
                <Status tone={hopTones[hop.tone]}>{eventTitle(hop.event)}</Status>
              )}
            </Cell>
            <Cell className="min-w-64 break-words text-ink-soft">{inert(hop.detail)}</Cell>
            <Cell>
              <Time iso={hop.at} className="text-ink-faint text-xs" />
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}
