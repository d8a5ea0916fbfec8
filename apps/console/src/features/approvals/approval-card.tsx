"use client";
/** Exactly what somebody asked for, with the answers that this user may give. */
import { findingTitles, stopText } from "@redoubt/shared";
import Link from "next/link";
import { inert } from "@/text/inert";
import { DialogButton } from "@/ui/forms/dialog-host";
import { AccentLink } from "@/ui/link";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { Sentences } from "../quarantine/preview";
import { senderOf } from "../quarantine/words";
import { useOwnName, usePermission } from "../shell/use-permission";
import { type Answer, AnswerDialog, type Approval, answerTitles } from "./answer-dialog";
import { useApprovals } from "./use-approvals";

/** On the page of a request, a repair or an erasure, given by its ID. */
export function ApprovalOf({ subject, className }: { subject: string | number; className?: string }) {
  const { data, error } = useApprovals();
  const approval = data?.find((each) =>
    each.kind === "release"
      ? each.requests.some(({ requestId }) => requestId === subject)
      : subject === (each.kind === "repair" ? each.repairId : each.erasureId),
  );
  return (
    <div className={className}>
      {data === undefined && <Unavailable error={error} what="the approval" />}
      {approval && <ApprovalCard key={approval.approvalId} approval={approval} />}
    </div>
  );
}

export function ApprovalCard({ approval }: { approval: Approval }) {
  const { title, by, at, reason, details, notice } = approval;
  const isOwn = useOwnName() === by;
  const mayDecide = usePermission("approval.decide") && !isOwn;
  const [mayWithdraw, isAdministrator] = [usePermission("approval.withdraw"), usePermission("quarantine.configure")];
  const button = (each: Answer) => (
    <DialogButton
      look={each === "approve" ? "primary" : "secondary"}
      dialog={(close) => <AnswerDialog approval={approval} answer={each} onClose={close} />}
    >
      {answerTitles[each]}…
    </DialogButton>
  );
  return (
    <article
      aria-label={title}
      className="flex min-w-0 flex-col gap-3 rounded-md border border-line-strong bg-surface p-4"
    >
      <div className="flex flex-wrap items-start justify-between gap-3">
        <div className="min-w-0">
          <h2 className="font-semibold text-base [overflow-wrap:anywhere]">{title}</h2>
          <p className="text-ink-soft [overflow-wrap:anywhere]">
            Asked by {inert(by)} at <Time iso={at} />: “{inert(reason)}”
          </p>
        </div>
        <div className="flex gap-2">
          {mayDecide && button("approve")}
          {mayDecide && button("decline")}
          {mayWithdraw && (isOwn || isAdministrator) && button("withdraw")}
        </div>
      </div>
      {details.length > 0 && <Sentences sentences={details} />}
      {approval.kind === "release" ? (
        <Requests requests={approval.requests} />
      ) : approval.kind === "erasure" ? (
        <AccentLink href={`/erasure?id=${approval.erasureId}`}>The objects, and the backups that keep them</AccentLink>
      ) : (
        <AccentLink href={`/history?repair=${approval.repairId}`}>The whole plan</AccentLink>
      )}
      {!mayDecide && <p className="text-ink-soft">It awaits a second person with the approver role. {notice}</p>}
    </article>
  );
}

function Requests({ requests }: Pick<Extract<Approval, { kind: "release" }>, "requests">) {
  const hasHolds = requests.some(({ heldUntil }) => heldUntil !== null);
  return (
    <Table label="Requests to approve" stacks className="max-h-72 overflow-y-auto">
      <Head titles={["Request", "Client", "Why it was stopped", hasHolds && "Held until"]} />
      <tbody>
        {requests.map((request) => (
          <Row key={request.requestId}>
            <RowHeader>
              <Link href={`/quarantine/${request.requestId}`} prefetch={false} className="underline underline-offset-2">
                {inert(request.title)}
              </Link>
            </RowHeader>
            <Cell data-label="Client">{senderOf(request)}</Cell>
            <Cell>
              {findingTitles[request.finding]}: it {inert(stopText(request))}
            </Cell>
            {hasHolds && <Cell data-label="Held until">{request.heldUntil && <Time iso={request.heldUntil} />}</Cell>}
          </Row>
        ))}
      </tbody>
    </Table>
  );
}
