/** Which changes a search, a check or a repair is about. */
import { userPrincipal } from "@redoubt/shared";
import { z } from "zod";
import { nameInput } from "../../api/inputs.ts";
import { compareCursors } from "./cursor.ts";
import type { History, HistoryCursor, HistoryRange } from "./stream-types.ts";

/** A filter's times are admission times. The masters verify a request later, and by another clock. */
export const VERIFIED_WITHIN_MS = 60_000;

export const timeInput = z.iso.datetime({ error: "expected a time in UTC, such as 2026-03-01T12:00:00Z" });

const digestInput = (what: string) =>
  z.string().regex(/^[0-9a-f]{6,64}$/, `expected ${what}, or its first 6 or more hex digits`);

export const filterInput = z
  .strictObject({
    client: nameInput.optional(),
    /** An end user's ID. */
    user: nameInput.optional(),
    operation: nameInput.optional(),
    executionServer: nameInput.optional(),
    /** A new process of an execution server always begins a new epoch. */
    epoch: z.int("expected a whole number").min(1, "expected at least 1").optional(),
    applicationVersion: digestInput("a version's hash").optional(),
    /** Changes that wrote this object, or with `type/` any object of that type. */
    object: z
      .string()
      .max(512, "expected at most 512 characters")
      .regex(/^\$?[a-z][a-z0-9-]*\//, "expected an object name such as account/1, or a type such as account/")
      .optional(),
    requestId: digestInput("a request ID").optional(),
    since: timeInput.optional(),
    until: timeInput.optional(),
  })
  .refine(({ since, until }) => !since || !until || Date.parse(since) <= Date.parse(until), {
    path: ["until"],
    error: "expected a time after since",
  });

export type HistoryFilter = z.infer<typeof filterInput>;

export interface FilteredRange {
  readonly from: HistoryCursor;
  readonly to: HistoryCursor;
  readonly select: NonNullable<HistoryRange["select"]>;
}

export function selectorOf(filter: HistoryFilter): FilteredRange["select"] {
  const { client, user, operation, executionServer, epoch, applicationVersion = "", object, requestId = "" } = filter;
  const since = filter.since === undefined ? 0 : Date.parse(filter.since);
  const until = filter.until === undefined ? Number.POSITIVE_INFINITY : Date.parse(filter.until);
  const principal = user === undefined ? undefined : userPrincipal(user.replace(/^user:/, ""));
  const isType = object !== undefined && object.indexOf("/") === object.length - 1;
  const isNamed = (write: { readonly object: string }): boolean =>
    isType ? write.object.startsWith(object) : write.object === object;
  return (change, written) =>
    change.now >= since &&
    change.now <= until &&
    (client === undefined || change.principal === client) &&
    (principal === undefined || change.principal === principal) &&
    (operation === undefined || change.operation === operation) &&
    (executionServer === undefined || change.executionServer === executionServer) &&
    (epoch === undefined || change.epoch === epoch) &&
    change.applicationVersion.startsWith(applicationVersion) &&
    change.requestId.startsWith(requestId) &&
    (object === undefined || written.some(isNamed));
}

/** Refuses a time before the horizon. */
export async function rangeOf(history: History, filter: HistoryFilter, isComplete = true): Promise<FilteredRange> {
  const { since, until } = filter;
  const { cursor: start, droppedBefore } = await history.start();
  const earliestOf = (time: number): number => Math.min(time, Math.max(time - VERIFIED_WITHIN_MS, droppedBefore ?? 0));
  if (until !== undefined && Date.parse(until) < (droppedBefore ?? 0)) await history.cursorAt(Date.parse(until));
  const from = since === undefined ? start : await history.cursorAt(earliestOf(Date.parse(since)));
  const verifiedBy = until === undefined ? Infinity : Date.parse(until) + VERIFIED_WITHIN_MS;
  // A time that has not come yet has no cursor.
  const last = verifiedBy < Date.now() ? await history.cursorAt(verifiedBy) : undefined;
  const end = await history.end({ isComplete: isComplete && last === undefined });
  return { from, to: last !== undefined && compareCursors(last, end) < 0 ? last : end, select: selectorOf(filter) };
}
