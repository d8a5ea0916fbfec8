/** Lets a behaviour that concerns one request find and alter its entry in a batch, and leave the others valid. */
import { computeC1, type Hasher } from "@redoubt/protocol";
import {
  type Answer,
  type AnyMessage,
  type Batch,
  belongTogether,
  type ChangeMessage,
  type ChangeRecord,
  type Digest,
  type ServerName,
  trimOldest,
} from "@redoubt/shared";
import { type Adversary, type AdversaryTools, anyOf, type SeededAdversaryTools } from "./adversary.ts";
import { changeFirstNumber } from "./json-tampering.ts";

const REMEMBERED_MAX = 4_096;

const isApplication = ({ ticket }: ChangeRecord): boolean => ticket.body.operation !== "genesis";

export const isApplicationChange = (message: AnyMessage): message is ChangeMessage =>
  message.kind === "change" && message.batch.some(isApplication);

export const applicationEntries = (batch: Batch): readonly ChangeRecord[] => batch.filter(isApplication);

export const anyEntry = (tools: SeededAdversaryTools, batch: Batch): ChangeRecord =>
  anyOf(tools, applicationEntries(batch)) ?? batch[0];

export const changeOf = (batch: Batch): ChangeMessage => ({ kind: "change", batch });

export const membersOf = ({ ticket }: ChangeRecord): readonly ServerName[] => [
  ...new Set(ticket.body.clusters.flatMap(({ members }) => members)),
];

/** The same entry with another value, or with another reply where it writes nothing. */
export function altered(record: ChangeRecord, by = 7): ChangeRecord {
  const [first, ...others] = record.writes;
  if (!first) return { ...record, reply: changeFirstNumber(record.reply, 1) ?? record.reply };
  return { ...record, writes: [{ ...first, bytes: changeFirstNumber(first.bytes, by) ?? first.bytes }, ...others] };
}

/** Decides once per entry, and repeats the decision for retransmissions. A batch is named by its first entry. */
export class Decisions<Choice> {
  readonly #made = new Map<string, Choice>();

  of(record: ChangeRecord, decide: () => Choice): Choice {
    const { requestId, attempt } = record.ticket.body;
    const name = `${requestId}/${attempt}`;
    const known = this.#made.get(name);
    if (known !== undefined) return known;
    const choice = decide();
    this.#made.set(name, choice);
    trimOldest(this.#made, REMEMBERED_MAX);
    return choice;
  }
}

export const mapBatch = ([first, ...others]: Batch, map: (record: ChangeRecord) => ChangeRecord): Batch => [
  map(first),
  ...others.map((record) => map(record)),
];

/**
 * Alters the application entries; returns the same batch if none changes. Later entries that saw an altered version get
 * its new C1. Otherwise members would refuse the batch for that mismatch, and the lie would never reach a test.
 */
export function bendEntries(hasher: Hasher, batch: Batch, bend: (record: ChangeRecord) => ChangeRecord): Batch {
  const renamed = new Map<Digest, Digest>();
  const bent = mapBatch(batch, (honest) => {
    const relinked = relink(honest, renamed);
    const record = isApplication(honest) ? bend(relinked) : relinked;
    if (record === honest || honest === batch.at(-1)) return record;
    for (const before of honest.writes) {
      const after = record.writes.find(({ object }) => object === before.object);
      if (after?.number !== before.number || after.epoch !== before.epoch) continue;
      const c1 = computeC1(hasher, after, record.ticket.body.requestId);
      renamed.set(computeC1(hasher, before, honest.ticket.body.requestId), c1);
    }
    return record;
  });
  return bent.every((record, index) => record === batch[index]) ? batch : bent;
}

function relink(record: ChangeRecord, renamed: ReadonlyMap<Digest, Digest>): ChangeRecord {
  const { reads, writes } = record;
  if (![...reads, ...writes.map(({ parent }) => parent)].some(({ c1 }) => renamed.has(c1))) return record;
  const rename = <Version extends { readonly c1: Digest }>(version: Version): Version => ({
    ...version,
    c1: renamed.get(version.c1) ?? version.c1,
  });
  return {
    ...record,
    reads: reads.map(rename),
    writes: writes.map((write) => ({ ...write, parent: rename(write.parent) })),
  };
}

/** The batch with `forged` in the place of `entry`, or `forged` alone if a batch cannot hold it beside the others. */
export const replacing = (hasher: Hasher, batch: Batch, entry: ChangeRecord, forged: ChangeRecord): Batch =>
  belongTogether(entry, forged)
    ? bendEntries(hasher, batch, (record) => (record === entry ? forged : record))
    : [forged];

/** Alters the entries of each batch once, so that all members get the same lie. */
export function bendingEntries(
  { hasher }: AdversaryTools,
  bend: (record: ChangeRecord) => ChangeRecord,
): NonNullable<Adversary["bendMessage"]> {
  const done = new WeakMap<Batch, Batch>();
  return (_to, message) => {
    if (!isApplicationChange(message)) return [message];
    const batch = done.get(message.batch) ?? bendEntries(hasher, message.batch, bend);
    done.set(message.batch, batch);
    return [batch === message.batch ? message : changeOf(batch)];
  };
}

/** Calls `act` once per batch, before its first copy is sent unchanged. */
export function besideBatches(act: (batch: Batch) => void): NonNullable<Adversary["bendMessage"]> {
  const done = new Decisions<boolean>();
  return (_to, message) => {
    if (isApplicationChange(message))
      done.of(message.batch[0], () => {
        act(message.batch);
        return true;
      });
    return [message];
  };
}

/** Alters a member's answers. Any other message is returned as it is. */
export function bendAnswers(message: AnyMessage, bend: (answer: Answer) => Answer): AnyMessage {
  if (message.kind !== "answer") return message;
  const answers = message.answers.map((answer) => bend(answer));
  return answers.every((answer, index) => answer === message.answers[index]) ? message : { ...message, answers };
}
