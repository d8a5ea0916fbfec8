"use client";
import { useMutation } from "@tanstack/react-query";
import { useState } from "react";
import { useTRPC } from "@/live/trpc";
import { inert } from "@/text/inert";
import { Button } from "@/ui/button";
import { Facts } from "@/ui/facts";
import { NameLink } from "@/ui/link";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { StateDiff } from "../quarantine/replay-result";
import { AuditedValues } from "./audited-values";
import type { Change } from "./types";

const OBJECTS_SHOWN = 3;

type ListedChange = Change & { check?: string; detail?: string | null };

interface ChangesTableProps {
  label: string;
  changes: readonly ListedChange[];
  /** Adds a checkbox to each row. */
  selection?: { readonly ids: ReadonlySet<string>; readonly toggle: (requestId: string) => void } | undefined;
}

export function RequestLink({ requestId }: { requestId: string }) {
  return (
    <NameLink href={`/requests/${requestId}`}>
      <span className="font-mono text-xs">{requestId.slice(0, 10)}</span>
    </NameLink>
  );
}

export function ChangesTable({ label, changes, selection }: ChangesTableProps) {
  const [position, setPosition] = useState<string | null>(null);
  const shown = changes.find((change) => change.position === position);
  const last = changes[0]?.check === undefined ? "Reply" : "Check";
  return (
    <>
      <Table label={label} stacks className="max-h-[28rem]">
        <Head titles={["Request", "Admitted", "Operation", "Caller", "Objects written", last, { unseen: "Details" }]} />
        <tbody>
          {changes.map((change) => (
            <Row key={change.position} className={change === shown ? "bg-accent-soft" : undefined}>
              <RowHeader className="whitespace-nowrap">
                {selection && (
                  <input
                    type="checkbox"
                    className="mr-2 align-middle accent-accent"
                    aria-label={`Select request ${change.requestId.slice(0, 10)}`}
                    checked={selection.ids.has(change.requestId)}
                    onChange={() => selection.toggle(change.requestId)}
                  />
                )}
                <RequestLink requestId={change.requestId} />
              </RowHeader>
              <Cell data-label="Admitted" className="whitespace-nowrap">
                <Time iso={change.at} />
              </Cell>
              <Cell data-label="Operation">{inert(change.operation)}</Cell>
              <Cell data-label="Caller" className="[overflow-wrap:anywhere]">
                {inert(change.principal)}
              </Cell>
              <Cell data-label="Objects written" className="[overflow-wrap:anywhere]">
                {inert(change.objects.slice(0, OBJECTS_SHOWN).join(", ")) || "–"}
                {change.objectCount > OBJECTS_SHOWN && ` and ${change.objectCount - OBJECTS_SHOWN} more`}
              </Cell>
              <Cell data-label={last} className="[overflow-wrap:anywhere]">
                {change.check === undefined ? (change.erasedAt ? "Erased" : change.status) : inert(change.check)}
                {change.detail && <span className="block text-ink-soft text-xs">{inert(change.detail)}</span>}
              </Cell>
              <Cell>
                <Button
                  size="sm"
                  aria-pressed={change === shown}
                  onClick={() => setPosition(change === shown ? null : change.position)}
                >
                  Details
                </Button>
              </Cell>
            </Row>
          ))}
        </tbody>
      </Table>
      {shown && <ChangeDetails key={shown.position} change={shown} />}
    </>
  );
}

const Json = ({ text }: { text: string }) => <code className="break-all font-mono text-xs">{inert(text)}</code>;

function ChangeDetails({ change }: { change: Change }) {
  const { position, requestId, executionServer, epoch, applicationVersion } = change;
  const read = useMutation(useTRPC().history.change.mutationOptions({ gcTime: 0 }));
  const { data } = read;
  return (
    <div className="flex flex-col gap-2 rounded-md border border-line p-3">
      <h3 className="font-medium">Request {requestId.slice(0, 10)}</h3>
      <p className="text-ink-soft">
        Position {position}, run by {executionServer} in epoch {epoch} with version {applicationVersion.slice(0, 10)}.
        {change.erasedAt && (
          <>
            {" "}
            Its input and reply were erased at <Time iso={change.erasedAt} />.
          </>
        )}
      </p>
      <AuditedValues
        label="Show before and after"
        sending={read}
        isMasked={data?.masked === true}
        onRead={(reading) => read.mutateAsync({ position, ...reading })}
      >
        {data && (
          <>
            <Facts
              facts={[
                ["Input", <Json key="input" text={data.input ?? "–"} />],
                ["Reply", <Json key="reply" text={`${data.reply.status ?? ""} ${data.reply.body}`} />],
              ]}
            />
            {data.objects.length > 0 ? <StateDiff objects={data.objects} /> : <p>It changed no object.</p>}
            {data.truncated && <p className="text-ink-faint text-xs">The change is too large to show in full.</p>}
          </>
        )}
      </AuditedValues>
    </div>
  );
}
