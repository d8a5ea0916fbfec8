"use client";
import type { EffectDelivery } from "@/live/types";
import { inert } from "@/text/inert";
import { Button } from "@/ui/button";
import { Hash } from "@/ui/hash";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";

interface Props {
  deliveries: readonly EffectDelivery[];
  state: "pending" | "failed";
  /** Undefined if the user lacks the permission. */
  onRetry: ((id: string) => void) | undefined;
  onResolve: ((id: string) => void) | undefined;
  onDiscard: ((id: string) => void) | undefined;
}

export function DeliveriesTable({ deliveries, state, onRetry, onResolve, onDiscard }: Props) {
  const when = state === "failed" ? "Failed at" : "Due";
  return (
    <Table label="Deliveries" stacks>
      <Head titles={["Id", "Emitted", when, { figures: "Attempts" }, "Last error", { unseen: "Actions" }]} />
      <tbody>
        {deliveries.map(({ id, emittedBy, emittedAt, at, attempts, error, isOutcomeUnknown }) => (
          <Row key={id}>
            <RowHeader>
              <Hash value={id} />
            </RowHeader>
            <Cell data-label="Emitted">
              <Time iso={emittedAt} /> by {emittedBy}
            </Cell>
            <Cell data-label={when}>
              <Time iso={at} />
            </Cell>
            <Cell data-label="Attempts" numeric>
              {attempts}
            </Cell>
            <Cell className="max-w-xl break-words">{inert(error ?? "")}</Cell>
            <Cell>
              <span className="flex justify-end gap-2">
                {onResolve && isOutcomeUnknown && (
                  <Button size="sm" aria-label={`Resolve ${id}`} onClick={() => onResolve(id)}>
                    Resolve…
                  </Button>
                )}
                {onRetry && error !== null && !isOutcomeUnknown && (
                  <Button size="sm" aria-label={`Retry ${id}`} onClick={() => onRetry(id)}>
                    Retry
                  </Button>
                )}
                {onDiscard && (
                  <Button size="sm" aria-label={`Discard ${id}`} onClick={() => onDiscard(id)}>
                    Discard…
                  </Button>
                )}
              </span>
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}
