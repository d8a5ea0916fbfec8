/**
 * Compromised execution servers that read outside their scope, or declare fewer reads than they made (drills A10, A11,
 * A38), in a form that shows immediately. Their tickets are their own and genuine.
 */
import type { ChangeRecord, ServerName } from "@redoubt/shared";
import { anyOf, type SeededAdversaryFactory, type SeededAdversaryTools } from "./adversary.ts";
import { applicationEntries, bendingEntries, besideBatches, membersOf } from "./batches.ts";

const SEEN_MAX = 256;

/** Objects that other requests read, as targets for an intruder. */
class Seen {
  readonly #objects = new Set<string>();

  add({ reads }: ChangeRecord): void {
    for (const { object } of reads) this.#objects.add(object);
    for (const object of this.#objects) {
      if (this.#objects.size <= SEEN_MAX) return;
      this.#objects.delete(object);
    }
  }

  foreignTo(tools: SeededAdversaryTools, { reads }: ChangeRecord): string | undefined {
    const own = new Set(reads.map(({ object }) => object));
    return anyOf(
      tools,
      [...this.#objects].filter((object) => !own.has(object)),
    );
  }
}

const ask = (tools: SeededAdversaryTools, { ticket, input }: ChangeRecord, to: ServerName, object: string): void =>
  tools.send(to, "state-replica", {
    kind: "fetch",
    fetch: `curious-${ticket.body.requestId}`,
    ticket,
    input,
    objects: [object],
    at: [],
  });

/** Uses its own ticket to fetch another request's object from every member. */
export const readOutsideScope: SeededAdversaryFactory = (tools) => {
  const seen = new Seen();
  return {
    id: "A10",
    title: "reads of objects that the request does not name",
    bendMessage: besideBatches((batch) => {
      for (const record of applicationEntries(batch)) {
        const object = seen.foreignTo(tools, record);
        seen.add(record);
        if (object === undefined) continue;
        for (const member of membersOf(record)) ask(tools, record, member, object);
        tools.did?.("A10");
      }
    }),
  };
};

const bendingRecords = (
  id: string,
  title: string,
  bend: (tools: SeededAdversaryTools, record: ChangeRecord) => ChangeRecord,
): SeededAdversaryFactory => {
  return (tools) => ({ id, title, bendMessage: bendingEntries(tools, (record) => bend(tools, record)) });
};

/** Fetches what the request allows, but does not declare the reads. */
export const hideReads = bendingRecords("A11", "objects that were read and not declared", (tools, record) => {
  const last = record.reads.at(-1);
  if (last === undefined || record.writes.length > 0) return record;
  for (const member of membersOf(record)) ask(tools, record, member, last.object);
  return { ...record, reads: record.reads.slice(0, -1) };
});

/** A result over several objects that leaves one of them out. */
export const omitFromResult = bendingRecords("A38", "an object left out of a result over several", (_tools, record) => {
  if (record.reads.length < 2) return record;
  const left = record.reads.at(-1)?.object;
  return {
    ...record,
    reads: record.reads.slice(0, -1),
    writes: record.writes.filter(({ object }) => object !== left),
  };
});
