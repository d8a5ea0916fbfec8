"use client";
/** How each operation is judged: what a compromised execution server would have to get past. */
import { checkTitle } from "@redoubt/shared";
import type { BreakerState, OperationStrength } from "@/live/types";
import { formatDuration, plural } from "@/text/format";
import { inert } from "@/text/inert";
import { Empty } from "@/ui/page";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import type { Tone } from "@/ui/tone";
import { namedObjectsText } from "./comparison";

export interface OperationsTableProps {
  operations: readonly OperationStrength[];
  breakers: readonly BreakerState[];
}

export function OperationsTable({ operations, breakers }: OperationsTableProps) {
  if (operations.length === 0) return <Empty title="This version has no operations" />;
  return (
    <Table label="Operations" stacks>
      <Head
        titles={[
          "Operation",
          "Custom checks",
          "Refusals proved",
          "Access",
          { figures: "Deadline" },
          "When quarantined",
          "Circuit breaker",
        ]}
      />
      <tbody>
        {operations.map((operation) => (
          <Row key={operation.operation} className="align-top hover:bg-hover/60">
            <RowHeader className="min-w-44">
              {inert(operation.operation)}
              <span className="block font-normal text-ink-faint text-xs">
                {operation.readOnly ? "read-only" : "writes"}
              </span>
            </RowHeader>
            <Cell data-label="Custom checks">
              <OwnChecks operation={operation} />
            </Cell>
            <Cell data-label="Refusals proved" className="whitespace-nowrap">
              {operation.refusals === 0 ? (
                <Faint>never refuses</Faint>
              ) : (
                <>
                  {plural(operation.refusals, "reason")}
                  <span className="block text-ink-faint text-xs">checked against the data</span>
                </>
              )}
            </Cell>
            <Cell data-label="Access" className="whitespace-nowrap">
              {operation.templates === 0 ? "no objects" : "only objects named in advance"}
              <span className="block text-ink-faint text-xs">{namedObjectsText(operation)}</span>
            </Cell>
            <Cell data-label="Deadline" numeric>
              {formatDuration(operation.deadlineMs)}
            </Cell>
            <Cell data-label="When quarantined" className="whitespace-nowrap">
              {operation.onQuarantine === "hold" ? "held for review" : "rejected"}
            </Cell>
            <Cell data-label="Circuit breaker" className="min-w-40">
              <BreakerCell breakers={breakers.filter((breaker) => breaker.operation === operation.operation)} />
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}

const Faint = ({ children }: { children: string }) => <span className="text-ink-faint">{children}</span>;

function OwnChecks({ operation: { combinators, hasOwnChecks, readOnly } }: { operation: OperationStrength }) {
  if (!hasOwnChecks)
    return (
      <Status tone={readOnly ? "idle" : "warn"} wrap>
        built-in checks only
      </Status>
    );
  return (
    <ul className="flex flex-wrap gap-1">
      {combinators.map(({ kind, count }) => (
        <li
          key={kind}
          title={checkTitle(kind)}
          className="whitespace-nowrap rounded-sm border border-line bg-sunken px-1.5 font-mono text-2xs leading-[18px]"
        >
          {inert(kind)}
          {count > 1 && <span className="text-ink-faint"> ×{count}</span>}
        </li>
      ))}
    </ul>
  );
}

/** Only failures of established clients count towards opening a circuit breaker. */
function breakerWords({ state, principals }: BreakerState): { readonly tone: Tone; readonly text: string } {
  if (state === "open") return { tone: "bad", text: "open" };
  return principals === 0 ? { tone: "idle", text: "closed" } : { tone: "warn", text: "counting" };
}

function BreakerCell({ breakers }: { breakers: readonly BreakerState[] }) {
  if (breakers.length === 0) return <Status tone="idle">closed</Status>;
  return (
    <ul className="flex flex-col">
      {breakers.map((breaker) => (
        <li key={breaker.check}>
          <Status tone={breakerWords(breaker).tone} wrap>
            <span className="whitespace-nowrap">{breakerWords(breaker).text}</span>
          </Status>
          <span className="block text-ink-soft text-xs">
            {checkTitle(inert(breaker.check))}: {breaker.principals} of {breaker.principalsNeeded} clients
            {breaker.withheld > 0 && `, ${breaker.withheld} withheld`}
          </span>
        </li>
      ))}
    </ul>
  );
}
