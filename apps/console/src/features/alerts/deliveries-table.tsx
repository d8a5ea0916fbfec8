"use client";
import type { Delivery } from "@/live/types";
import { inert } from "@/text/inert";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import type { Tone } from "@/ui/tone";

export const deliveryTones: Record<Delivery["state"], Tone> = {
  queued: "accent",
  sent: "good",
  delayed: "warn",
  failed: "bad",
};

export function DeliveriesTable({ deliveries }: { deliveries: readonly Delivery[] }) {
  return (
    <Table label="Deliveries" stacks>
      <Head titles={["Queued", "Subject", "To", "Status", { figures: "Attempts" }, "Last response"]} />
      <tbody>
        {deliveries.map((delivery) => (
          <Row key={delivery.deliveryId}>
            <Cell>
              <Time iso={delivery.queuedAt} />
            </Cell>
            <RowHeader className="min-w-48">
              {inert(delivery.subject)}
              <span className="block font-normal text-2xs text-ink-faint leading-[14px]">{delivery.purpose}</span>
            </RowHeader>
            <Cell className="min-w-40 break-all" data-label="To">
              {inert(delivery.address)}
            </Cell>
            <Cell>
              <Status tone={deliveryTones[delivery.state]}>{delivery.state}</Status>
              {delivery.nextAttemptAt !== null && (
                <span className="block text-2xs text-ink-faint leading-[14px]">
                  next attempt <Time iso={delivery.nextAttemptAt} />
                </span>
              )}
            </Cell>
            <Cell numeric data-label="Attempts">
              {delivery.attempts.length}
            </Cell>
            <Cell className="max-w-80 break-words" data-label="Last response">
              <span className="font-mono text-xs">{inert(delivery.attempts.at(-1)?.reply ?? "–")}</span>
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}
