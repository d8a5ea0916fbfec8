/** Verdicts on the operations that every application has. They need no application code. */
import { REPAIR_OPERATION, type Verdict } from "@redoubt/shared";
import {
  type AcceptanceTestEffect,
  type ApplicationPort,
  composeReply,
  GENESIS_OPERATION,
  GENESIS_REPLY,
} from "./application-port.ts";
import type { Applications } from "./applications.ts";

const PAGE = /^\$(index|count)\//;

/** Undefined for an operation that the bundle's acceptance test has to judge. */
export function judgeBuiltIn(applications: Applications, record: AcceptanceTestEffect): Verdict | undefined {
  if (record.operation === GENESIS_OPERATION) return judgeGenesis(applications.of(record.applicationVersion), record);
  if (record.operation === REPAIR_OPERATION) return judgeRepair(applications.of(record.applicationVersion), record);
  return undefined;
}

/** Every object listed is written with its first value if, and only if, it does not exist. */
function judgeGenesis(
  application: ApplicationPort | undefined,
  record: Pick<AcceptanceTestEffect, "input" | "reads" | "writes" | "reply">,
): Verdict {
  const wrong = (detail: string): Verdict => ({ kind: "fail", check: "genesis", detail });
  if (!application)
    return { kind: "unable", detail: "the application version that lists the genesis objects is not loaded" };
  const access = application.evaluateAccess(GENESIS_OPERATION, record.input);
  if (!access.ok) return wrong(access.error);
  if (record.reply !== GENESIS_REPLY) return wrong("the reply is not the genesis reply");
  const written = new Map(record.writes.map((write) => [write.object, write]));
  const read = new Map(record.reads.map((entry) => [entry.object, entry.bytes]));
  for (const { object } of access.value) {
    const before = read.get(object);
    if (before === undefined) return wrong(`${object} was not read`);
    const write = written.get(object);
    if ((before === null) !== (write !== undefined))
      return wrong(`${object} must be written exactly when it is absent`);
    if (write && write.after !== application.genesisValue(object))
      return wrong(`${object} has the wrong genesis value`);
  }
  return written.size <= access.value.length ? { kind: "pass" } : wrong("it wrote objects that are not listed");
}

/** The change is exactly what the authorised input gives on the versions that it read, with the index writes that follow. */
function judgeRepair(application: ApplicationPort | undefined, record: AcceptanceTestEffect): Verdict {
  const wrong = (detail: string): Verdict => ({ kind: "fail", check: "repair", detail });
  if (!application?.data) return { kind: "unable", detail: "the application version is not loaded" };
  const access = application.evaluateAccess(REPAIR_OPERATION, record.input);
  if (!access.ok) return wrong(access.error);
  const read = new Map(record.reads.map(({ object, bytes }) => [object, bytes]));
  for (const { object, before } of record.writes) read.set(object, before);
  const unread = access.value.find(({ object, prefix }) => !prefix && !read.has(object));
  if (unread) return wrong(`${unread.object} was not read`);
  const { reply, writes } = application.data.repair(record.input, (object) => read.get(object) ?? null);
  if (record.reply !== composeReply(reply.status, reply.body)) return wrong("the reply does not match the writes");
  const derived = application.data.deriveIndexWrites(writes, (object) => read.get(object));
  if (derived.kind === "failed") return wrong(derived.detail);
  const unreadPage = derived.reads.find((object) => !read.has(object));
  if (unreadPage !== undefined) return wrong(`${unreadPage} was not read`);
  // Earlier releases wrote other pages, also for the indexes that are local now.
  const isCompared = ({ object }: { readonly object: string }): boolean => !(record.isFormer && PAGE.test(object));
  const written = record.writes.filter(isCompared);
  const expected = new Map(
    [...writes, ...derived.writes].filter(isCompared).map(({ object, value }) => [object, value]),
  );
  const altered = written.find(({ object, after }) => expected.get(object) !== after);
  if (altered) return wrong(`${altered.object} is not written as authorised`);
  return written.length === expected.size ? { kind: "pass" } : wrong("an authorised write is missing");
}
