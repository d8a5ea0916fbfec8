"use client";
import Link from "next/link";
import type { QuarantineItem } from "@/live/types";
import { inert } from "@/text/inert";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { senderOf, stateTones } from "./words";

/** Everybody who sent this payload. */
export function SamePayload({ item }: { item: QuarantineItem }) {
  return (
    <Table label="Requests with this payload" stacks className="max-h-96 overflow-y-auto">
      <Head titles={["Client", "Address", "Stopped", "State"]} />
      <tbody>
        {item.samePayload.map(({ requestId, host, at, state, stateTitle, ...sender }) => (
          <Row key={requestId}>
            <RowHeader className="max-w-64 break-words">
              {requestId === item.requestId ? (
                `${senderOf(sender)} (this request)`
              ) : (
                <Link href={`/quarantine/${requestId}`} prefetch={false} className="underline underline-offset-2">
                  {senderOf(sender)}
                </Link>
              )}
            </RowHeader>
            <Cell className="font-mono text-xs">{inert(host)}</Cell>
            <Cell className="text-ink-soft">
              <Time iso={at} />
            </Cell>
            <Cell>
              <Status tone={stateTones[state]}>{stateTitle}</Status>
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}
