/** Frames on the request path. An execution server's frame is the first attacker input that a trusted process reads. */
import { createHash } from "node:crypto";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { ChangeRecord, Ticket } from "../change.ts";
import { ByteWriter } from "../encoding/bytes.ts";
import type { Digest, RequestId } from "../ids.ts";
import { LIMITS } from "../limits.ts";
import type { AnyMessage } from "../messages/table.ts";
import { decodeLaidOut, encodeLaidOut, GENERAL_TAG, hasLayout } from "./messages.ts";

const digest = (digit: string): Digest => digit.repeat(64) as Digest;
const requestId = digest("a") as string as RequestId;

const ticket: Ticket = {
  body: {
    requestId,
    attempt: 2,
    operation: "transfer",
    applicationVersion: "v1",
    inputDigest: digest("b"),
    principal: "alice",
    now: 1_700_000_000_000,
    seed: digest("c"),
    readOnly: false,
    executionServer: "execution-server-1",
    regulatorEpoch: 3,
    clusters: [{ cluster: 7, epoch: 4, members: ["state-replica-1", "state-replica-2"] }],
    home: 7,
    profile: "basic",
    testers: ["state-replica-1"],
    faultsTolerated: 1,
    expiresAt: 1_700_000_001_000,
  },
  entries: { "state-replica-1": digest("d") },
};
const reference = { object: "account/1", number: 3, epoch: 4, c1: digest("f") };
const parent = { number: 3, epoch: 4, c1: digest("f") };
const link = { cluster: 7, epoch: 4, predecessorSerial: 5, follows: digest("1") };
const record: ChangeRecord = {
  ticket,
  input: '{"to":"ä"}',
  reply: '{"status":200}',
  reads: [reference],
  writes: [{ object: "account/1", number: 4, epoch: 4, parent, bytes: "5" }],
  serial: 6,
  links: [link],
};
const other: Ticket = { ...ticket, body: { ...ticket.body, attempt: 3 } };
const blind: ChangeRecord = { ...record, ticket: other, reads: [] };
const stored: ChangeRecord = { ...record, ticket: { ...ticket, entries: {} } };
const legacy: ChangeRecord = { ...record, ticket: { ...ticket, mastersEntry: digest("e") } };
const pin = { results: '{"0":{"kind":"values","values":["é"]}}', reads: [reference] };
const pinned: ChangeRecord = { ...record, ticket: { ...other, body: { ...other.body, pin } }, writes: [] };
const summary = Uint8Array.of(1, 2, 3);
const answer = {
  requestId,
  attempt: 1,
  changeDigest: digest("5"),
  replyDigest: digest("6"),
  index: 0,
  notPassed: [0, 255],
  follows: [digest("7")],
  durable: true,
  known: false,
};

const fail = { kind: "fail", check: "conserves", detail: "no" } as const;
const messages: readonly AnyMessage[] = [
  { kind: "change", batch: [record, blind] },
  { kind: "changes", batches: [[stored], [legacy]] },
  { kind: "shadowResult", run: "r/2", record },
  { kind: "fetch", fetch: "f1", ticket, input: "{}", objects: ["account/1"], at: [reference] },
  { kind: "evidence", digests: [digest("3"), digest("4")], signature: "ab" },
  { kind: "executionFailed", requestId, attempt: 1, reason: "crash", detail: "", alsoInside: [requestId] },
  { kind: "executionFailed", requestId, attempt: 1, reason: "cpu", detail: "d", alsoInside: [] },
  { kind: "executionFailed", requestId, attempt: 1, run: "r/2", reason: "stale", detail: "d", alsoInside: [] },
  {
    kind: "dispatch",
    orders: [
      { ticket, input: "{}", disposable: true },
      { ticket: other, input: "[]", disposable: false },
      { ticket: { ...ticket, body: { ...ticket.body, readOnly: true } }, input: "1", disposable: false },
    ],
  },
  {
    kind: "answer",
    answers: [
      { ...answer, verdict: fail, reply: "{}", reads: [reference] },
      { ...answer, index: 255, verdict: { kind: "unable", detail: "died" }, isEarlier: true },
      { ...answer, changeDigest: digest("8"), notPassed: undefined, known: true },
    ],
  },
  {
    kind: "report",
    changes: [
      { digest: digest("8"), summary, durable: true, notPassed: [] },
      { digest: digest("9"), summary, durable: false, notPassed: [3] },
      { digest: digest("9"), summary, durable: false, notPassed: undefined },
    ],
  },
  { kind: "change", batch: [pinned, record] },
  { kind: "changes", batches: [[{ ...stored, ticket: { body: { ...ticket.body, isFormer: true }, entries: {} } }]] },
  { kind: "dispatch", orders: [{ ticket: pinned.ticket, input: "{}", disposable: true }] },
];

const encode = (message: AnyMessage): Uint8Array => {
  const frame = encodeLaidOut(message);
  if (!frame) throw new Error(`${message.kind} has no layout`);
  return frame.slice();
};

describe.each(messages.map((message) => [message.kind, message] as const))("a frame of %s", (_kind, message) => {
  it("is read as it was written", () => {
    expect(decodeLaidOut(encode(message))).toEqual(message);
  });

  it("cut short anywhere, or with a byte too many, is refused", () => {
    const frame = encode(message);
    for (let length = 0; length < frame.length; length++)
      expect(() => decodeLaidOut(frame.subarray(0, length))).toThrow(RangeError);
    expect(() => decodeLaidOut(Uint8Array.of(...frame, 0))).toThrow(RangeError);
  });

  it("with any byte changed is refused by a RangeError or read as another well-formed message", () => {
    const frame = encode(message);
    for (let at = 0; at < frame.length; at++) {
      for (const byte of [0, 0x7f, 0xff]) {
        const bent = frame.slice();
        bent[at] = byte;
        expectTotal(bent);
      }
    }
  });
});

/** Decoding always yields either a value that can be encoded again or a RangeError. */
function expectTotal(frame: Uint8Array): void {
  let read: AnyMessage;
  try {
    read = decodeLaidOut(frame);
  } catch (error) {
    expect(error).toBeInstanceOf(RangeError);
    return;
  }
  expect(decodeLaidOut(encode(read))).toEqual(read);
}

/** The encoding of the messages above. Servers that speak the same protocol version must agree on it. */
const released = [
  "change cb4e52cb15db5d9b",
  "changes 3ed8165a60eb3bf1",
  "shadowResult 84e133c6fbd2e3db",
  "fetch 2d4be792af0d9902",
  "evidence b913a93f90feb02f",
  "executionFailed 1d2ced32425b987f",
  "executionFailed 0df50d458a4386e4",
  "executionFailed 592fdc2a3059d803",
  "dispatch 8bcca239a5fe45d1",
  "answer 3dea04dfbfd513dd",
  "report f1440780f819f290",
  "change 635fa363528fb76d",
  "changes c971f7d9e063b6ee",
  "dispatch 430bdd0b64ebb03b",
];

it("a frame has the bytes that this protocol version gives it", () => {
  const digestOf = (message: AnyMessage): string =>
    createHash("sha256").update(encode(message)).digest("hex").slice(0, 16);
  expect(messages.map((message) => `${message.kind} ${digestOf(message)}`)).toEqual(released);
});

describe("malformed frames", () => {
  it("are refused: empty, of the general codec's tag, of an unknown tag", () => {
    for (const frame of [new Uint8Array(), Uint8Array.of(GENERAL_TAG, 1, 2), Uint8Array.of(200)])
      expect(() => decodeLaidOut(frame)).toThrow(RangeError);
  });

  it("of random bytes are either decoded or refused", async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: 12 }), fc.uint8Array({ maxLength: 400 }), (tag, bytes) => {
        expectTotal(Uint8Array.of(tag, ...bytes));
      }),
      { numRuns: 3_000 },
    );
  });

  it("that declare more data than they hold are refused before any allocation", () => {
    const list = new ByteWriter().u8(4).u32(0xffff_ffff).finish();
    expect(() => decodeLaidOut(list)).toThrow(/at most 256/);
    const text = new ByteWriter().u8(2).u32(0xffff_fff0).finish();
    expect(() => decodeLaidOut(text)).toThrow("truncated");
  });

  it("with text that is not UTF-8, or numbers beyond exact integers, are refused", () => {
    expect(() => decodeLaidOut(new ByteWriter().u8(2).bytes(Uint8Array.of(0xff, 0xfe)).finish())).toThrow(RangeError);
    const frame = encode({ ...messages[5], attempt: 0 } as AnyMessage);
    frame.fill(0xff, 33, 41);
    expect(() => decodeLaidOut(frame)).toThrow("integer out of range");
  });
});

describe("limits hold while reading", () => {
  const long = (length: number) => "x".repeat(length);
  const cases: readonly [string, AnyMessage][] = [
    [
      "an object's value",
      {
        kind: "change",
        batch: [{ ...record, writes: [{ ...record.writes[0], bytes: long(LIMITS.objectBytesMax + 1) }] }],
      } as AnyMessage,
    ],
    [
      "an object's name",
      {
        kind: "change",
        batch: [{ ...record, reads: [{ ...reference, object: long(LIMITS.objectNameBytesMax + 1) }] }],
      },
    ],
    ["a reply", { kind: "change", batch: [{ ...record, reply: long(LIMITS.replyBytesMax + 1) }] }],
    ["an input", { kind: "fetch", fetch: "f", ticket, input: long(LIMITS.inputBytesMax + 1), objects: [], at: [] }],
    [
      "objects of a fetch",
      {
        kind: "fetch",
        fetch: "f",
        ticket,
        input: "",
        objects: Array.from({ length: LIMITS.versionsPerChangeMax + 1 }, () => "o"),
        at: [],
      },
    ],
    [
      "digests of an evidence",
      { kind: "evidence", digests: Array.from({ length: 257 }, () => digest("1")), signature: "" },
    ],
    ["object clusters", { kind: "change", batch: [{ ...record, links: [{ ...link, cluster: 1_024 }] }] }],
    [
      "members",
      {
        kind: "change",
        batch: [
          {
            ...record,
            ticket: {
              ...ticket,
              body: {
                ...ticket.body,
                clusters: [{ cluster: 7, epoch: 4, members: Array.from({ length: 33 }, () => "m") }],
              },
            },
          },
        ],
      },
    ],
    ["entries of a batch", { kind: "change", batch: [record, ...Array(LIMITS.batchEntriesMax).fill(record)] }],
    ["links of a batch", { kind: "change", batch: [{ ...record, links: [link, link] }] }],
    ["the format of a new change", { kind: "change", batch: [legacy] }],
    [
      "orders of a dispatch",
      { kind: "dispatch", orders: Array(LIMITS.batchEntriesMax + 1).fill({ ticket, input: "", disposable: false }) },
    ],
    ["answers", { kind: "answer", answers: Array(LIMITS.batchEntriesMax + 1).fill(answer) }],
  ];
  it.each(cases)("%s", (_what, message) => {
    expect(() => decodeLaidOut(encode(message))).toThrow(RangeError);
  });
});

describe("names that mean something to JavaScript", () => {
  it("in a ticket's entries change nothing but the keys of that object (A34)", () => {
    for (const name of ["__proto__", "constructor", "toString", "hasOwnProperty"]) {
      const entries = Object.fromEntries([[name, digest("d")]]) as Ticket["entries"];
      const read = decodeLaidOut(encode({ kind: "change", batch: [{ ...record, ticket: { ...ticket, entries } }] }));
      if (read.kind !== "change") throw new Error("unreachable");
      expect(Object.getOwnPropertyNames(read.batch[0].ticket.entries)).toEqual(name === "__proto__" ? [] : [name]);
      expect(Object.getPrototypeOf(read.batch[0].ticket.entries)).toBe(Object.prototype);
      expect(Object.hasOwn(read.batch[0].ticket.entries, "state-replica-1")).toBe(false);
      expect(({} as Record<string, unknown>).polluted).toBeUndefined();
    }
  });

  it("are no kinds of messages with a layout", () => {
    for (const kind of ["__proto__", "constructor", "toString"]) expect(hasLayout(kind)).toBe(false);
    expect(encodeLaidOut({ kind: "constructor" } as unknown as AnyMessage)).toBeUndefined();
  });
});

it("a member gets the seals of all members, but no other member's HMAC", () => {
  const sentTo = (message: AnyMessage) => decodeLaidOut(encodeLaidOut(message, "nobody") as Uint8Array);
  const seal = record.ticket.body.seed;
  expect(sentTo({ kind: "change", batch: [record], seals: [seal] })).toMatchObject({ seals: [seal] });
  expect(sentTo({ kind: "changes", batches: [[stored]], seal })).toMatchObject({ seal });
  const fetch = sentTo({ kind: "fetch", fetch: "f", ticket, input: "{}", objects: [], at: [] });
  expect(fetch.kind === "fetch" && fetch.ticket.entries).toEqual({});
});
