/** History: search it, check it with a version's acceptance tests, and follow it. */
import { z } from "zod";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import { hashInput, identifierInput, limitInput, nameInput, objectInput, reasonInput } from "../../api/inputs.ts";
import { isAllowed } from "../../api/permissions.ts";
import { change, read } from "../../api/trpc.ts";
import type { ChangeFeed } from "./change-feed.ts";
import { FAILURES_MAX } from "./check-run.ts";
import type { HistoryChecks } from "./checks.ts";
import { cursorInput } from "./cursor.ts";
import { filterInput, timeInput } from "./filter.ts";
import type { HistorySearch } from "./search.ts";

const reading = { unmask: z.boolean().default(false), reason: reasonInput.optional() };
const checkInput = z.object({ id: identifierInput });
const feedInput = z.object({
  types: z.array(nameInput).max(100, "expected at most 100 types").default([]),
  unmask: z.boolean().default(false),
  reason: reasonInput,
});

/** The rules for a quarantined payload: an administrator gives a reason, and so does anybody who unmasks. */
function requireReason({ role }: Actor, { unmask, reason }: { unmask: boolean; reason?: string | undefined }): void {
  if ((unmask || !isAllowed(role, "payload.read")) && reason === undefined)
    throw new AdministrationError("invalid", "reason: expected why you need to read these values", "reason");
}

export const historyProcedures = (search: HistorySearch, checks: HistoryChecks, feed: ChangeFeed) => ({
  search: read("metadata.read")
    .input(z.object({ filter: filterInput.default({}), after: cursorInput.optional(), limit: limitInput }))
    .query(({ input }) => search.search(input.filter, input.after, input.limit)),
  change: change("payload.unmask", z.object({ position: cursorInput, ...reading }), ({ position, reason }) => ({
    subject: position,
    reason,
    summary: `Read the change at position ${position}`,
  })).mutation(({ ctx, input }) => {
    requireReason(ctx.actor, input);
    return search.change(input.position, input.unmask);
  }),
  object: change("payload.unmask", z.object({ object: objectInput, at: timeInput, ...reading }), (input) => ({
    subject: input.object,
    reason: input.reason,
    summary: `Read ${input.object} as of ${input.at}`,
  })).mutation(({ ctx, input }) => {
    requireReason(ctx.actor, input);
    return search.object(input.object, input.at, input.unmask);
  }),
  check: change("history.check", z.object({ hash: hashInput.optional(), since: timeInput.optional() }), ({ hash }) => ({
    subject: hash ?? "current version",
    summary: `Check the history with ${hash === undefined ? "the current version" : `version ${hash.slice(0, 12)}`}`,
  })).mutation(({ ctx, input }) => checks.start(input, ctx.actor)),
  checks: read("metadata.read").query(() => checks.overview()),
  checkStatus: read("metadata.read")
    .input(checkInput.extend({ limit: z.int().min(0).max(FAILURES_MAX).default(100) }))
    .query(({ ctx, input }) => checks.report(input.id, input.limit, ctx.actor)),
  cancelCheck: change("history.check", checkInput, ({ id }) => ({
    subject: id,
    summary: `Cancel history check ${id}`,
  })).mutation(({ input }) => checks.cancel(input.id)),
  openFeed: change("data.export", feedInput, ({ types, unmask, reason }) => ({
    subject: types.join(", ") || "all types",
    reason,
    summary: `Read the changes of ${types.join(", ") || "all types"}${unmask ? ", with confidential fields" : ""}`,
  })).mutation(({ ctx, input }) => feed.open(input, ctx.actor)),
  feed: read("data.export")
    .input(z.object({ feed: identifierInput, cursor: cursorInput }))
    .query(({ ctx, input }) => feed.read(input.feed, input.cursor, ctx.actor)),
});
