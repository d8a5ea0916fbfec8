"use client";
/** What a repair does: to requests, to objects, to callers and to effects. */
import { useMutation } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import { formatCount, plural } from "@/text/format";
import { inert } from "@/text/inert";
import { Button } from "@/ui/button";
import { Section } from "@/ui/page";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { StateDiff } from "../quarantine/replay-result";
import { AuditedValues } from "./audited-values";
import { RequestLink } from "./changes-table";
import { Outcome, RequestGraph } from "./request-graph";
import type { Repair } from "./types";

const NAMES_SHOWN = 30;
const fates: Record<Repair["effects"][number]["fate"], string> = {
  delivered: "Already delivered, and cannot be recalled",
  attempted: "Attempted, and dropped. Check whether its receiver acted on it",
  dropped: "Not delivered, and dropped",
  reverted: "The operation that it scheduled is removed too",
  new: "New, and sent only if you choose so",
  rescheduled: "Not delivered yet, and rescheduled",
};

export function PlanDetails({ repair }: { repair: Repair }) {
  const { requests, callers, effects, counts } = repair;
  const affected = counts.removed + counts.reexecuted;
  const changed = requests.filter(({ outcome }) => outcome === "changed-outcome" || outcome === "conflict");
  return (
    <>
      {requests.length > 0 && (
        <Section
          id="graph"
          title="Affected requests"
          aside={requests.length < affected ? `${requests.length} of ${formatCount(affected)}` : undefined}
        >
          <RequestGraph requests={requests} />
        </Section>
      )}
      {changed.length > 0 && (
        <Section id="outcomes" title="Requests whose outcome changes">
          <Table label="Changed outcomes" stacks className="max-h-96">
            <Head titles={["Request", "Operation", "Caller", "Result", "After the repair"]} />
            <tbody>
              {changed.map(({ requestId, operation, principal, outcome, description }) => (
                <Row key={requestId}>
                  <RowHeader>
                    <RequestLink requestId={requestId} />
                  </RowHeader>
                  <Cell data-label="Operation">{inert(operation)}</Cell>
                  <Cell data-label="Caller">{inert(principal)}</Cell>
                  <Cell data-label="Result">
                    <Outcome outcome={outcome} />
                  </Cell>
                  <Cell data-label="After the repair">{inert(description)}</Cell>
                </Row>
              ))}
            </tbody>
          </Table>
        </Section>
      )}
      {counts.objects > 0 && (
        <Section id="objects" title="Objects" aside={plural(counts.objects, "object")}>
          <Objects key={repair.revision} repair={repair} />
        </Section>
      )}
      {callers.length > 0 && <Callers callers={callers} />}
      {effects.length > 0 && (
        <Section id="effects" title="Effects">
          <Table label="Effects" stacks className="max-h-96">
            <Head titles={["Effect", "Request", "What happens to it"]} />
            <tbody>
              {effects.map(({ id, name, requestId, fate, due }) => (
                <Row key={`${id} ${fate}`}>
                  <RowHeader>{inert(name)}</RowHeader>
                  <Cell data-label="Request">
                    <RequestLink requestId={requestId} />
                  </Cell>
                  <Cell data-label="What happens to it">
                    {fates[fate]}
                    {due && ` from ${due.before} to ${due.after}`}
                  </Cell>
                </Row>
              ))}
            </tbody>
          </Table>
        </Section>
      )}
    </>
  );
}

function Callers({ callers }: Pick<Repair, "callers">) {
  return (
    <Section id="callers" title="Callers whose replies are now wrong" aside="writes only: reads are not stored">
      <Table label="Affected callers" stacks className="max-h-96">
        <Head titles={["Caller", { figures: "Removed" }, { figures: "Other outcome" }, { figures: "Other reply" }]} />
        <tbody>
          {callers.map(({ principal, removed, changedOutcomes, changedReplies }) => (
            <Row key={principal}>
              <RowHeader className="break-all">{inert(principal)}</RowHeader>
              <Cell data-label="Removed" numeric>
                {formatCount(removed)}
              </Cell>
              <Cell data-label="Other outcome" numeric>
                {formatCount(changedOutcomes)}
              </Cell>
              <Cell data-label="Other reply" numeric>
                {formatCount(changedReplies)}
              </Cell>
            </Row>
          ))}
        </tbody>
      </Table>
    </Section>
  );
}

function Objects({ repair: { id, objects, counts } }: { repair: Repair }) {
  const read = useMutation(useTRPC().repairs.values.mutationOptions({ gcTime: 0 }));

  const { data } = read;
  const names = objects.slice(0, NAMES_SHOWN).map(({ object }) => object);
  return (
    <div className="flex flex-col gap-2">
      {data === undefined && (
        <p className="text-ink-soft [overflow-wrap:anywhere]">
          {inert(names.join(", "))}
          {counts.objects > names.length && ` and ${formatCount(counts.objects - names.length)} more`}
        </p>
      )}
      <AuditedValues
        label="Show before and after"
        sending={read}
        isMasked={data?.masked === true}
        onRead={(reading) => read.mutateAsync({ id, ...reading })}
      >
        {data && (
          <>
            <StateDiff objects={data.objects} />
            {data.truncated && <p className="text-ink-faint text-xs">Some values are too large to show in full.</p>}
            {data.next !== null && (
              <Button
                size="sm"
                className="self-start"
                onClick={() => read.mutate({ ...read.variables, offset: data.next ?? 0 })}
              >
                Next objects
              </Button>
            )}
          </>
        )}
      </AuditedValues>
    </div>
  );
}
