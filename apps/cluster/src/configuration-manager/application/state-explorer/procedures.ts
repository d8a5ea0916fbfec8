/** The state explorer: objects, versions, their placement and its integrity. */
import { z } from "zod";
import { AdministrationError } from "../../api/actor.ts";
import { limitInput, nameInput, objectInput, reasonInput, requestIdInput } from "../../api/inputs.ts";
import { isAllowed } from "../../api/permissions.ts";
import { change, read } from "../../api/trpc.ts";
import type { Corruption } from "./corruption.ts";
import type { ObjectValues } from "./object-values.ts";
import type { StateExplorer } from "./state-explorer.ts";
import type { VersionSearch } from "./version-search.ts";

const timeInput = z.iso.datetime({ error: "expected a time in UTC, such as 2026-03-01T12:00:00Z" });
/** Page cursors are opaque: callers only pass back what the manager returned. */
const placeInput = z.string().regex(/^\d{1,16}(\.\d{1,16}){0,3}$/, "expected a cursor from an earlier response");

const valueInput = z.object({
  object: objectInput,
  number: z.int().min(1, "expected at least 1"),
  c1: z.string().regex(/^[0-9a-f]{64}$/, "expected the version's C1, 64 hex digits"),
  requestId: requestIdInput.optional(),
  unmask: z.boolean().default(false),
  reason: reasonInput.optional(),
});

export const stateProcedures = (
  values: ObjectValues,
  state: StateExplorer,
  versions: VersionSearch,
  corruption: Corruption,
) => ({
  /** Same rules as for a quarantined payload: audited, and unmasked only with a reason. */
  value: change("payload.unmask", valueInput, ({ object, reason }) => ({ subject: object, reason })).mutation(
    ({ ctx, input }) => {
      const needsReason = input.unmask || !isAllowed(ctx.actor.role, "payload.read");
      if (needsReason && input.reason === undefined)
        throw new AdministrationError("invalid", "reason: expected why you need to read this value", "reason");
      return values.show(input);
    },
  ),
  list: read("metadata.read")
    .input(
      z.object({
        prefix: z.string().max(512, "expected at most 512 characters").default(""),
        after: z.string().max(512, "expected at most 512 characters").optional(),
        limit: limitInput,
      }),
    )
    .query(({ input }) => state.list(input)),
  show: read("metadata.read")
    .input(
      z.object({
        object: objectInput,
        before: placeInput.optional(),
        limit: z.int().min(1, "expected at least 1").max(200, "expected at most 200").default(50),
      }),
    )
    .query(({ input }) => state.show(input)),
  versions: read("metadata.read")
    .input(
      z.object({
        requestId: requestIdInput.optional(),
        executionServer: nameInput.optional(),
        status: z.enum(["pending", "verified", "invalid"]).optional(),
        reads: z.boolean().optional(),
        from: timeInput.optional(),
        to: timeInput.optional(),
        before: placeInput.optional(),
        limit: limitInput,
      }),
    )
    .query(({ input }) => versions.search(input)),
  /** Deliberately corrupts a replica's disk. Single-machine clusters only. */
  corrupt: change("state.corrupt", z.object({ server: nameInput, object: objectInput }), ({ server, object }) => ({
    subject: `${object} on ${server}`,
  })).mutation(({ input }) => corruption.cause(input)),
  placement: read("metadata.read").query(() => state.placement()),
});
