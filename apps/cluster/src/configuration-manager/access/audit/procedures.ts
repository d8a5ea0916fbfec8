/** The audit log: find, export and verify. Nothing here can change or delete an entry. */
import { z } from "zod";
import { auditOutcomes } from "../../api/actor.ts";
import { limitInput } from "../../api/inputs.ts";
import { change, read } from "../../api/trpc.ts";
import type { AuditLog } from "./audit.ts";
import { signedHeadSchema } from "./types.ts";

const wordInput = z.string().trim().min(1).max(200, "expected at most 200 characters").optional();
const timeInput = z.iso.datetime({ offset: true, error: "expected a time with its zone" }).optional();
const filter = {
  text: wordInput,
  actor: wordInput,
  action: wordInput,
  outcome: z.enum(auditOutcomes).optional(),
  from: timeInput,
  to: timeInput,
};
const exportInput = z.object({ format: z.enum(["csv", "json"]), ...filter });
const verifyInput = z.object({ head: signedHeadSchema.optional() }).optional();

export const auditProcedures = (audit: AuditLog) => ({
  list: read("audit.read")
    .input(z.object({ limit: limitInput, before: z.int().positive().optional(), ...filter }))
    .query(({ input }) => audit.list(input)),
  export: change("audit.read", exportInput, ({ format }) => ({ subject: `audit log as ${format}` })).mutation(
    ({ input }) => audit.export(input),
  ),
  verify: read("audit.read")
    .input(verifyInput)
    .mutation(({ input }) => audit.verify(input?.head)),
});
