"use client";
import Link from "next/link";
import { useState } from "react";
import type { EffectStatus } from "@/live/types";
import { formatCount, plural } from "@/text/format";
import { Button } from "@/ui/button";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { usePermission } from "../shell/use-permission";
import { MailDialog, WebhookDialog } from "./destination-dialogs";
import { CallDialog, IncomingDialog } from "./provider-dialogs";

const kindTitles = {
  mail: "Mail",
  webhook: "Webhook",
  operation: "Scheduled operation",
  call: "Call",
  incoming: "Incoming webhook",
} as const;

export function EffectsTable({ effects }: { effects: readonly EffectStatus[] }) {
  const mayManage = usePermission("effect.manage");
  const [editing, setEditing] = useState<EffectStatus>();
  const close = () => setEditing(undefined);
  return (
    <>
      <Table label="Effects" stacks>
        <Head
          titles={[
            "Effect",
            "Kind",
            "Destination",
            { figures: "Pending" },
            { figures: "Failed" },
            { unseen: "Action" },
          ]}
        />
        <tbody>
          {effects.map((effect) => (
            <Row key={effect.name}>
              <RowHeader>{effect.name}</RowHeader>
              <Cell>{kindTitles[effect.kind]}</Cell>
              <Cell data-label="Destination" className="break-words">
                <Destination effect={effect} />
                {effect.refused && (
                  <p>
                    <Status tone={effect.refused.isFailing ? "bad" : "warn"} wrap>
                      {plural(effect.refused.count, "webhook")} refused in a row, the last with {effect.refused.status}.{" "}
                      {effect.refused.cause}
                    </Status>
                  </p>
                )}
              </Cell>
              <Cell data-label="Pending" numeric>
                <Count effect={effect} state="pending" />
              </Cell>
              <Cell data-label="Failed" numeric>
                <Count effect={effect} state="failed" />
              </Cell>
              <Cell className="text-right">
                {mayManage && effect.kind !== "operation" && (
                  <Button size="sm" aria-label={`Configure ${effect.name}`} onClick={() => setEditing(effect)}>
                    Configure…
                  </Button>
                )}
              </Cell>
            </Row>
          ))}
        </tbody>
      </Table>
      {editing?.kind === "webhook" && <WebhookDialog effect={editing} onClose={close} />}
      {editing?.kind === "call" && <CallDialog effect={editing} onClose={close} />}
      {editing?.kind === "incoming" && <IncomingDialog effect={editing} onClose={close} />}
      {editing?.kind === "mail" && <MailDialog effect={editing} onClose={close} />}
    </>
  );
}

function Destination({ effect: { kind, destination, operation } }: { effect: EffectStatus }) {
  if (kind === "operation") return <span className="font-mono text-xs">{operation}</span>;
  if (destination?.kind !== kind) return <Status tone="warn">Not configured</Status>;
  if (destination.kind === "incoming")
    return destination.previousUntil === null ? "Secret is set" : "Secret is set; the previous one is still valid";
  if (destination.kind !== "mail") return <span className="font-mono text-xs">{destination.origin}</span>;
  return destination.domains.includes("*")
    ? "Recipients at any domain"
    : `Recipients at ${destination.domains.join(", ")}`;
}

function Count({ effect, state }: { effect: EffectStatus; state: "pending" | "failed" }) {
  const count = effect[state];
  if (count === null) return <span className="text-ink-faint">unknown</span>;
  return (
    <Link
      href={`/effects?effect=${effect.name}&state=${state}`}
      scroll={false}
      aria-label={`${count} ${state} of ${effect.name}`}
      className="inline-flex min-h-6 min-w-6 items-center justify-end underline underline-offset-2"
    >
      {state === "failed" && count > 0 ? <Status tone="bad">{formatCount(count)}</Status> : formatCount(count)}
    </Link>
  );
}
