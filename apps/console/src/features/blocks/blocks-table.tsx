"use client";
import Link from "next/link";
import type { Block } from "@/live/types";
import { inert } from "@/text/inert";
import { DialogButton } from "@/ui/forms/dialog-host";
import { Hash } from "@/ui/hash";
import { NameLink } from "@/ui/link";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { endUserHref } from "../end-users/search";
import { usePermission } from "../shell/use-permission";
import { LiftDialog } from "./lift-dialog";
import { causeTitle, nameOf, type Sender, typeOf } from "./words";

export function BlocksTable({ blocks }: { blocks: readonly Block[] }) {
  const mayUnblock = usePermission("host.unblock");

  return (
    <Table label="Blocked" stacks>
      <Head titles={["Name", "Cause", "Since", "Expires", mayUnblock && { unseen: "Action" }]} />
      <tbody>
        {blocks.map((block) => (
          <Row key={`${block.kind} ${block.name}`} className="align-top hover:bg-hover/60">
            <SenderCell sender={block} />
            <Causes causes={block.causes} />
            <Cell data-label="Since" className="text-ink-soft">
              <Time iso={block.since} />
            </Cell>
            <Cell data-label="Expires" className="min-w-28">
              {block.isAllowed ? (
                <Status tone="accent" wrap>
                  Overridden: on the allow list
                </Status>
              ) : (
                <Until iso={block.until} otherwise="never" />
              )}
            </Cell>
            {mayUnblock && (
              <Cell className="text-right">
                <DialogButton
                  size="sm"
                  aria-label={`Unblock ${nameOf(block)}`}
                  dialog={(close) => <LiftDialog verb="unblock" sender={block} onClose={close} />}
                >
                  Unblock
                </DialogButton>
              </Cell>
            )}
          </Row>
        ))}
      </tbody>
    </Table>
  );
}

export function SenderCell({ sender }: { sender: Sender }) {
  return (
    <RowHeader className="max-w-72 break-words">
      {typeOf(sender) === "user" ? (
        <NameLink href={endUserHref(sender.name.replace(/@.*/, ""))}>{inert(sender.name)}</NameLink>
      ) : (
        inert(sender.name)
      )}
      <span className="block font-normal text-2xs text-ink-faint leading-[14px]">{typeOf(sender)}</span>
    </RowHeader>
  );
}

export function Until({ iso, otherwise }: { iso: string | null; otherwise: string }) {
  return iso === null ? <span className="text-ink-soft">{otherwise}</span> : <Time iso={iso} />;
}

function Causes({ causes }: { causes: Block["causes"] }) {
  return (
    <Cell className="min-w-44 max-w-96">
      <ul aria-label="Causes" className="flex flex-col gap-0.5">
        {causes.map(({ requestId, reason, at }) => (
          <li key={`${requestId} ${at}`} className="break-words">
            {causeTitle(reason)}
            {requestId !== null && (
              <>
                {" · "}
                <Link href={`/quarantine/${requestId}`} className="whitespace-nowrap underline underline-offset-2">
                  request <Hash value={requestId} digits={8} />
                </Link>
              </>
            )}
          </li>
        ))}
      </ul>
    </Cell>
  );
}
