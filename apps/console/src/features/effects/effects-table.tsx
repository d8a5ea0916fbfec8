"use client";
import Link from "next/link";
import type { EffectStatus } from "@/live/types";
import { formatCount, plural } from "@/text/format";
import { DialogButton } from "@/ui/forms/dialog-host";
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

const dialogs = { mail: MailDialog, webhook: WebhookDialog, call: CallDialog, incoming: IncomingDialog };

export function EffectsTable({ effects }: { effects: readonly EffectStatus[] }) {
  const mayManage = usePermission("effect.manage");
  return (
    <Table label="Effects" stacks>
      <Head
        titles={["Effect", "Kind", "Destination", { figures: "Pending" }, { figures: "Failed" }, { unseen: "Action" }]}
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
            <Cell className="text-right">{mayManage && <Configure effect={effect} />}</Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}

function Configure({ effect }: { effect: EffectStatus }) {
  if (effect.kind === "operation") return null;
  const Dialog = dialogs[effect.kind];
  return (
    <DialogButton
      size="sm"
      aria-label={`Configure ${effect.name}`}
      dialog={(close) => <Dialog effect={effect} onClose={close} />}
    >
      Configure…
    </DialogButton>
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
      aria-label={`${formatCount(count)} ${state} of ${effect.name}`}
      className="inline-flex min-h-6 min-w-6 items-center justify-end underline underline-offset-2"
    >
      {state === "failed" && count > 0 ? <Status tone="bad">{formatCount(count)}</Status> : formatCount(count)}
    </Link>
  );
}
