"use client";
/** The progress of the replicas' background scrub, which reads every version from disk and recomputes its checksums. */
import type { MastersStatus } from "@/live/types";
import { formatBytes, formatCount, formatDuration, plural } from "@/text/format";
import { Section } from "@/ui/page";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { stateTone } from "./words";

type Replica = MastersStatus["scrub"][number];

export function Scrub({ replicas, stale }: { replicas: readonly Replica[]; stale: boolean }) {
  return (
    <Section id="scrub" title="Scrub and repair" aside="stored data is re-read, verified and repaired from peers">
      <Table label="Scrub" stacks>
        <Head
          titles={[
            "Replica",
            "State",
            { figures: "Completed passes" },
            { figures: "Last duration" },
            { figures: "Last read" },
            "Corruption found",
            "Repaired",
          ]}
        />
        <tbody>
          {replicas.map((replica) => (
            <Row key={replica.server}>
              <RowHeader className="whitespace-nowrap">{replica.server}</RowHeader>
              <Cell>
                {replica.gatheredBytes !== null && !stale ? (
                  <Status tone="accent">catching up, {formatBytes(replica.gatheredBytes)} so far</Status>
                ) : (
                  <Status tone={stale ? "idle" : stateTone(replica.state)}>{stale ? "stale" : replica.state}</Status>
                )}
              </Cell>
              <Cell data-label="Completed passes" numeric>
                {replica.passes === null ? <Status tone="idle">not reported</Status> : formatCount(replica.passes)}
              </Cell>
              <Cell data-label="Last duration" numeric>
                {replica.lastPassMs === null ? "–" : formatDuration(replica.lastPassMs)}
              </Cell>
              <Cell data-label="Last read" numeric>
                {replica.lastPassBytes === null ? "–" : formatBytes(replica.lastPassBytes)}
              </Cell>
              <Cell data-label="Corruption found">
                <Found replica={replica} />
              </Cell>
              <Cell data-label="Repaired">
                <Repaired replica={replica} />
              </Cell>
            </Row>
          ))}
        </tbody>
      </Table>
    </Section>
  );
}

const unknown = <span className="text-ink-faint">unknown</span>;

function Found({ replica: { found, passes } }: { replica: Replica }) {
  if (found === null) return unknown;
  if (found === 0 && passes === 0) return <span className="text-ink-faint">first pass not finished</span>;
  return found === 0 ? "none" : <Status tone="warn">{plural(found, "record")}</Status>;
}

function Repaired({ replica: { found, repaired } }: { replica: Replica }) {
  if (found === null || repaired === null) return unknown;
  if (found === 0) return <span className="text-ink-faint">nothing to repair</span>;
  if (repaired >= found) return <Status tone="good">{found === 1 ? "yes" : `all ${formatCount(found)}`}</Status>;
  return (
    <Status tone="warn">
      {formatCount(repaired)} of {formatCount(found)}
    </Status>
  );
}
