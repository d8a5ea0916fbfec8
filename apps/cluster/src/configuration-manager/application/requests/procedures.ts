/** Request records: the trace of one request, the logs L1, L2 and L3 (metadata only), and cancellation. */
import { STATUS_FILTER } from "@redoubt/shared";
import { z } from "zod";
import { limitInput, nameInput, reasonInput, requestIdInput } from "../../api/inputs.ts";
import { change, read } from "../../api/trpc.ts";
import type { Requests } from "./request-history.ts";

const logInput = z.object({
  log: z.enum(["L1", "L2", "L3"]),
  limit: limitInput,
  before: z.int().positive().optional(),
  /** Include the cluster's genesis requests. */
  internal: z.boolean().default(true),
  /** Only this client's requests; `total` then counts its newest 500 at most. */
  client: nameInput.optional(),
});
const searchInput = logInput.omit({ before: true }).extend({
  log: z.enum(["L1", "L2", "L3", "all"]).default("all"),
  operation: nameInput.optional(),
  status: z.string().regex(STATUS_FILTER, "expected a status such as 409, or a class such as 4xx").optional(),
  /** Milliseconds since 1970. */
  from: z.int().min(0).optional(),
  to: z.int().min(0).optional(),
  durationMsMin: z.int().min(0).optional(),
});
const cancelInput = z.object({ requestId: requestIdInput, reason: reasonInput });

export const requestProcedures = (requests: Requests) => ({
  show: read("metadata.read")
    .input(z.object({ requestId: requestIdInput }))
    .query(({ input }) => requests.show(input.requestId)),
  log: read("metadata.read")
    .input(logInput)
    .query(({ input }) => requests.log(input)),
  search: read("metadata.read")
    .input(searchInput)
    .query(({ input }) => requests.search(input)),
  find: read("metadata.read")
    .input(z.object({ idPrefix: z.string().regex(/^[0-9a-f]{6,64}$/, "expected 6 to 64 hex digits") }))
    .query(({ input }) => requests.find(input.idPrefix)),
  cancel: change("request.cancel", cancelInput, ({ requestId, reason }) => ({ subject: requestId, reason })).mutation(
    ({ ctx, input }) => requests.cancel(input.requestId, ctx.actor.name),
  ),
});
