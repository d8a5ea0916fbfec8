/**
 * Frames on the request path: one tag byte, then the message's fields in the layouts of this folder. Every message that
 * an execution server may send has a layout here, so its bytes never reach a general-purpose codec. Other messages,
 * from trusted senders, use the driver's general codec (tag 0).
 */
import { type Batch, type ChangeRecord, haveSameTerms, type NotPassed, type Terms, type Verdict } from "../change.ts";
import { ByteReader, ByteWriter, copyOf } from "../encoding/bytes.ts";
import type { ServerName } from "../ids.ts";
import { LIMITS } from "../limits.ts";
import type { DispatchMessage, DispatchOrder } from "../messages/execution-server.ts";
import type { ReportMessage } from "../messages/state-master.ts";
import type {
  ChangeMessage,
  ChangesMessage,
  EvidenceMessage,
  FetchMessage,
  ShadowResultMessage,
} from "../messages/state-replica.ts";
import type { AnyMessage } from "../messages/table.ts";
import type { Answer, AnswerMessage, ExecutionFailedMessage } from "../messages/traffic-regulator.ts";
import type { Draft } from "../result.ts";
import { readSentBatch, readStoredBatch, writeSentBatch, writeStoredBatch } from "./batches.ts";
import { MEMBERS_MAX, readDigest, readFlag, readReference, readRequestId, readText, writeReference } from "./fields.ts";
import {
  readEntries,
  readRequest,
  readTerms,
  readTicket,
  writeEntries,
  writeRequest,
  writeTerms,
  writeTicket,
} from "./tickets.ts";

interface Layout<Message extends AnyMessage> {
  readonly tag: number;
  readonly write: (writer: ByteWriter, message: Message, receiver: ServerName | undefined) => void;
  readonly read: (reader: ByteReader) => Message;
}

const FAILURES = ["crash", "timeout", "oversize", "thrown", "refused", "stale", "cpu"] as const;
const DETAIL_MAX = 4096;
const PASS: Verdict = { kind: "pass" };

function writeOptional<Value>(writer: ByteWriter, value: Value | undefined, write: (value: Value) => void): void {
  writer.u8(value === undefined ? 0 : 1);
  if (value !== undefined) write(value);
}

const readOptional = <Value>(reader: ByteReader, read: () => Value): Value | undefined =>
  reader.u8() === 1 ? read() : undefined;

function writeVerdict(writer: ByteWriter, verdict: Verdict): void {
  if (verdict.kind === "pass") writer.u8(0);
  else if (verdict.kind === "fail") writer.u8(1).text(verdict.check).text(verdict.detail);
  else writer.u8(2).text(verdict.detail);
}

function readVerdict(reader: ByteReader): Verdict {
  const kind = reader.u8();
  if (kind === 0) return PASS;
  if (kind === 1) return { kind: "fail", check: readText(reader, 256), detail: readText(reader, DETAIL_MAX) };
  if (kind === 2) return { kind: "unable", detail: readText(reader, DETAIL_MAX) };
  throw new RangeError(`verdict kind ${kind}`);
}

const change: Layout<ChangeMessage> = {
  tag: 1,
  write: (writer, { batch, seals }, receiver) => {
    writeSentBatch(writer, batch, receiver);
    writeOptional(writer, seals, (each) => writer.list(each, (seal) => writer.digest(seal)));
  },
  read: (reader) => ({
    kind: "change",
    batch: readSentBatch(reader),
    seals: readOptional(reader, () => reader.list(() => readDigest(reader), MEMBERS_MAX)),
  }),
};

const shadowResult: Layout<ShadowResultMessage> = {
  tag: 2,
  write: (writer, { run, record }, receiver) => writeSentBatch(writer.text(run), [record], receiver),
  read: (reader) => ({ kind: "shadowResult", run: readText(reader, 256), record: onlyEntry(readSentBatch(reader)) }),
};

function onlyEntry(batch: Batch): ChangeRecord {
  if (batch.length > 1) throw new RangeError(`a batch of ${batch.length} entries, one expected`);
  return batch[0];
}

/** More than a member sends at once. */
const FETCHED_BATCHES_MAX = 256;

const changes: Layout<ChangesMessage> = {
  tag: 9,
  write: (writer, { batches, seal }) => {
    writer.list(batches, (batch) => writeStoredBatch(writer, batch));
    writeOptional(writer, seal, (each) => writer.digest(each));
  },
  read: (reader) => ({
    kind: "changes",
    batches: reader.list(() => readStoredBatch(reader), FETCHED_BATCHES_MAX),
    seal: readOptional(reader, () => readDigest(reader)),
  }),
};

const fetch: Layout<FetchMessage> = {
  tag: 3,
  write: (writer, message, receiver) => {
    writeTicket(writer.text(message.fetch), message.ticket, receiver);
    writer.text(message.input).list(message.objects, (object) => writer.text(object));
    writer.list(message.at, (reference) => writeReference(writer, reference));
  },
  read: (reader) => ({
    kind: "fetch",
    fetch: readText(reader, 256),
    ticket: readTicket(reader),
    input: readText(reader, LIMITS.inputBytesMax),
    objects: reader.list(() => readText(reader, LIMITS.objectNameBytesMax), LIMITS.versionsPerChangeMax),
    at: reader.list(() => readReference(reader), LIMITS.versionsPerChangeMax),
  }),
};

const evidence: Layout<EvidenceMessage> = {
  tag: 4,
  write: (writer, message) => {
    writer.list(message.digests, (digest) => writer.digest(digest)).text(message.signature);
  },
  read: (reader) => ({
    kind: "evidence",
    digests: reader.list(() => readDigest(reader), 256),
    signature: readText(reader, 256),
  }),
};

const executionFailed: Layout<ExecutionFailedMessage> = {
  tag: 5,
  write: (writer, message) => {
    writer.digest(message.requestId).integer(message.attempt);
    writeOptional(writer, message.run, (run) => writer.text(run));
    writer.u8(FAILURES.indexOf(message.reason)).text(message.detail.slice(0, DETAIL_MAX));
    writer.list(message.alsoInside, (requestId) => writer.digest(requestId));
  },
  read: (reader) => {
    const requestId = readRequestId(reader);
    const attempt = reader.integer();
    const run = readOptional(reader, () => readText(reader, 256));
    const reason = FAILURES[reader.u8()];
    if (!reason) throw new RangeError("unknown failure reason");
    const detail = readText(reader, DETAIL_MAX);
    const alsoInside = reader.list(() => readRequestId(reader), LIMITS.pendingRequestsMax);
    return {
      kind: "executionFailed",
      requestId,
      attempt,
      ...(run === undefined ? {} : { run }),
      reason,
      detail,
      alsoInside,
    };
  },
};

/** Added to the flag `disposable`. */
const VERIFIED_FAILURES = 2;
const OPEN_BUGS = 4;
const OPEN_VIOLATIONS = 6;

/** Terms are written only where they differ from those of the ticket before. */
const dispatch: Layout<DispatchMessage> = {
  tag: 6,
  write: (writer, { orders }) => {
    let terms: Terms | undefined;
    writer.list(orders, ({ ticket, input, disposable, verifiesFailures, keepsBugsOpen, keepsViolationsOpen }) => {
      if (terms && haveSameTerms(terms, ticket.body)) writer.u8(0);
      else writeTerms(writer.u8(1), ticket.body);
      terms = ticket.body;
      writeEntries(writeRequest(writer, ticket.body), ticket);
      const open = keepsViolationsOpen ? OPEN_VIOLATIONS : OPEN_BUGS;
      const mode = verifiesFailures ? (keepsBugsOpen ? open : VERIFIED_FAILURES) : 0;
      writer.text(input).u8(mode + (disposable ? 1 : 0));
    });
  },
  read: (reader) => {
    let terms: Terms | undefined;
    const readOrder = (): DispatchOrder => {
      if (readFlag(reader)) terms = readTerms(reader);
      if (!terms) throw new RangeError("a ticket without terms");
      const ticket = { body: readRequest(reader, terms), entries: readEntries(reader) };
      const input = readText(reader, LIMITS.inputBytesMax);
      const flags = reader.u8();
      const disposable = flags % 2 === 1;
      if (flags < VERIFIED_FAILURES) return { ticket, input, disposable };
      if (flags < OPEN_BUGS) return { ticket, input, disposable, verifiesFailures: true };
      if (flags < OPEN_VIOLATIONS) return { ticket, input, disposable, verifiesFailures: true, keepsBugsOpen: true };
      if (flags > OPEN_VIOLATIONS + 1)
        throw new RangeError(`flags ${flags} of a ticket, at most ${OPEN_VIOLATIONS + 1} expected`);
      return { ticket, input, disposable, verifiesFailures: true, keepsBugsOpen: true, keepsViolationsOpen: true };
    };
    return { kind: "dispatch", orders: reader.list(readOrder, LIMITS.batchEntriesMax) };
  },
};

const writeNotPassed = (writer: ByteWriter, notPassed: NotPassed | undefined): void =>
  writeOptional(writer, notPassed, (indexes) => writer.list(indexes, (index) => writer.u8(index)));

const readNotPassed = (reader: ByteReader): NotPassed | undefined =>
  readOptional(reader, () => reader.list(() => reader.u8(), LIMITS.batchEntriesMax));

type AboutBatch = Pick<Answer, "changeDigest" | "follows" | "durable" | "isDoubted" | "notPassed">;

const isAboutSameBatch = (one: AboutBatch, other: AboutBatch): boolean =>
  one.changeDigest === other.changeDigest &&
  one.follows === other.follows &&
  one.durable === other.durable &&
  one.isDoubted === other.isDoubted &&
  one.notPassed === other.notPassed;

/** Wire value that takes the place of `known` to encode `isEarlier`. */
const EARLIER = 2;
/** Added to that value if `work` follows. */
const WITH_WORK = 4;

function writeAnswer(writer: ByteWriter, each: Answer, before: Answer | undefined): void {
  if (before && isAboutSameBatch(before, each)) writer.u8(0);
  else {
    writer
      .u8(1)
      .digest(each.changeDigest)
      .list(each.follows, (digest) => writer.digest(digest));
    writeNotPassed(writer.u8(each.durable ? 1 : 0).u8(each.isDoubted ? 1 : 0), each.notPassed);
  }
  writer.digest(each.requestId).integer(each.attempt).digest(each.replyDigest).u8(each.index);
  writer.u8((each.isEarlier ? EARLIER : each.known ? 1 : 0) | (each.work === undefined ? 0 : WITH_WORK));
  if (each.work !== undefined) writer.integer(each.work);
  writeOptional(writer, each.verdict, (verdict) => writeVerdict(writer, verdict));
  writeOptional(writer, each.reply, (reply) => writer.text(reply));
  writeOptional(writer, each.reads, (reads) => writer.list(reads, (read) => writeReference(writer, read)));
}

const readAboutBatch = (reader: ByteReader): AboutBatch => ({
  changeDigest: readDigest(reader),
  follows: reader.list(() => readDigest(reader), LIMITS.objectsPerRequestMax),
  durable: readFlag(reader),
  isDoubted: readFlag(reader),
  notPassed: readNotPassed(reader),
});

function readAnswer(reader: ByteReader, before: Answer | undefined): Answer {
  const batch = readFlag(reader) ? readAboutBatch(reader) : before;
  if (!batch) throw new RangeError("an answer about no batch");
  const each: Draft<Answer> = {
    requestId: readRequestId(reader),
    attempt: reader.integer(),
    changeDigest: batch.changeDigest,
    replyDigest: readDigest(reader),
    index: reader.u8(),
    follows: batch.follows,
    durable: batch.durable,
    notPassed: batch.notPassed,
    known: false,
  };
  if (batch.isDoubted) each.isDoubted = true;
  const flags = reader.u8();
  const about = flags & ~WITH_WORK;
  if (flags & WITH_WORK) each.work = reader.integer();
  each.known = about === 1;
  if (about === EARLIER) each.isEarlier = true;
  if (reader.u8() === 1) each.verdict = readVerdict(reader);
  if (reader.u8() === 1) each.reply = readText(reader, LIMITS.replyBytesMax);
  if (reader.u8() === 1) each.reads = reader.list(() => readReference(reader), LIMITS.versionsPerChangeMax);
  return each;
}

const answer: Layout<AnswerMessage> = {
  tag: 7,
  write: (writer, { answers }) => {
    writer.u32(answers.length);
    for (const [index, each] of answers.entries()) writeAnswer(writer, each, answers[index - 1]);
  },
  read: (reader) => {
    let before: Answer | undefined;
    const readNext = (): Answer => {
      before = readAnswer(reader, before);
      return before;
    };
    return { kind: "answer", answers: reader.list(readNext, LIMITS.batchEntriesMax) };
  },
};

const report: Layout<ReportMessage> = {
  tag: 8,
  write: (writer, message) => {
    writer.list(message.changes, ({ digest, durable, summary, notPassed }) => {
      writeNotPassed(
        writer
          .digest(digest)
          .u8(durable ? 1 : 0)
          .bytes(summary),
        notPassed,
      );
    });
  },
  read: (reader) => ({
    kind: "report",
    changes: reader.list(
      () => ({
        digest: readDigest(reader),
        durable: readFlag(reader),
        summary: copyOf(reader.bytes()),
        notPassed: readNotPassed(reader),
      }),
      LIMITS.unlabelledChangesMax,
    ),
  }),
};

const LAYOUTS = { change, changes, shadowResult, fetch, evidence, executionFailed, dispatch, answer, report } as const;

/** Tag of frames in the driver's general codec. */
export const GENERAL_TAG = 0;

const byTag = new Map<number, Layout<never>>(Object.values(LAYOUTS).map((layout) => [layout.tag, layout as never]));

export const hasLayout = (kind: string): kind is keyof typeof LAYOUTS => Object.hasOwn(LAYOUTS, kind);

/** Frame of a message with a layout; undefined for one that needs the general codec. */
export function encodeLaidOut(message: AnyMessage, receiver?: ServerName): Uint8Array | undefined {
  if (!hasLayout(message.kind)) return undefined;
  const layout = LAYOUTS[message.kind] as Layout<AnyMessage>;
  const writer = new ByteWriter(512).u8(layout.tag);
  layout.write(writer, message, receiver);
  return writer.finish();
}

/** Message of a laid-out frame. Throws {@link RangeError} when the bytes are not exactly one well-formed message. */
export function decodeLaidOut(frame: Uint8Array): AnyMessage {
  const reader = new ByteReader(frame);
  const layout = byTag.get(reader.u8());
  if (!layout) throw new RangeError("unknown frame tag");
  const message = layout.read(reader);
  reader.end();
  return message;
}
