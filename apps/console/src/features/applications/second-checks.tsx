"use client";
/** The operations of a version in which a flaw would pass every tester. */
import type { ApplicationVersion } from "@/live/types";
import { plural } from "@/text/format";
import { inert } from "@/text/inert";
import { PlainLink } from "@/ui/link";
import { manualHref } from "@/ui/manual-link";
import { Section } from "@/ui/page";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";

const listed = (types: readonly string[]): string => (types.length > 0 ? types.map(inert).join(", ") : "–");

export function SecondChecks({ version: { unchecked } }: { version: ApplicationVersion }) {
  if (!unchecked || unchecked.operations.length === 0) return null;
  const effects = new Set(unchecked.operations.flatMap(({ emits = [] }) => emits));
  return (
    <Section id="second-checks" title="Without a second check" aside={plural(unchecked.operations.length, "operation")}>
      <p className="mb-3 max-w-2xl text-ink-soft">
        Testers run the same code as the server here, so a missing check of ownership passes everywhere. A{" "}
        <PlainLink href={manualHref("docs/develop/policies.md")}>policy</PlainLink> for{" "}
        {listed([...unchecked.types, ...effects])} would stop it.
      </p>
      <Table label="Operations without a second check">
        <Head titles={["Operation", "Writes", "Reads", "Emits"]} />
        <tbody>
          {unchecked.operations.map(({ operation, writes, reads, emits = [] }) => (
            <Row key={operation}>
              <RowHeader>{inert(operation)}</RowHeader>
              <Cell>{listed(writes)}</Cell>
              <Cell>{listed(reads)}</Cell>
              <Cell>{listed(emits)}</Cell>
            </Row>
          ))}
        </tbody>
      </Table>
    </Section>
  );
}
