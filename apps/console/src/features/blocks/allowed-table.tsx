"use client";
import type { AllowedSender } from "@/live/types";
import { inert } from "@/text/inert";
import { DialogButton } from "@/ui/forms/dialog-host";
import { Cell, Head, Row, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { usePermission } from "../shell/use-permission";
import { SenderCell, Until } from "./blocks-table";
import { LiftDialog } from "./lift-dialog";
import { nameOf } from "./words";

export function AllowedTable({ allowed }: { allowed: readonly AllowedSender[] }) {
  const mayAllow = usePermission("host.allow");

  return (
    <Table label="Allow list" stacks>
      <Head titles={["Name", "Reason", "By", "Since", "Expires", mayAllow && { unseen: "Action" }]} />
      <tbody>
        {allowed.map((entry) => (
          <Row key={`${entry.kind} ${entry.name}`} className="align-top hover:bg-hover/60">
            <SenderCell sender={entry} />
            <Cell className="min-w-44 max-w-96 break-words">{inert(entry.reason)}</Cell>
            <Cell data-label="By" className="text-ink-soft">
              {inert(entry.by)}
            </Cell>
            <Cell data-label="Since" className="text-ink-soft">
              <Time iso={entry.since} />
            </Cell>
            <Cell data-label="Expires">
              <Until iso={entry.until} otherwise="never" />
            </Cell>
            {mayAllow && (
              <Cell className="text-right">
                <DialogButton
                  size="sm"
                  aria-label={`Remove ${nameOf(entry)} from the allow list`}
                  dialog={(close) => <LiftDialog verb="disallow" sender={entry} onClose={close} />}
                >
                  Remove
                </DialogButton>
              </Cell>
            )}
          </Row>
        ))}
      </tbody>
    </Table>
  );
}
