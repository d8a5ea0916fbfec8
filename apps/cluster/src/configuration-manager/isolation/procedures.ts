/** Servers that are frozen instead of shut down, and their archives. archive-download.ts serves the archive files. */
import { z } from "zod";
import { isolationPolicies } from "./types.ts";
import { nameInput, reasonInput } from "../api/inputs.ts";
import { change, read, router } from "../api/trpc.ts";

const isolateInput = z.object({
  server: nameInput,
  /** Proceed even if too few servers would remain. */
  force: z.boolean().default(false),
  reason: reasonInput,
});
const policyInput = z.object({
  policy: z.enum(isolationPolicies, `expected one of ${isolationPolicies.join(", ")}`),
});

export const isolationProcedures = router({
  show: read("metadata.read").query(({ ctx }) => ctx.port.isolation.show()),
  isolate: change("server.isolate", isolateInput, ({ server, reason }) => ({ subject: server, reason })).mutation(
    ({ ctx, input }) => ctx.port.isolation.isolate(input, ctx.actor),
  ),
  setPolicy: change("server.isolate", policyInput, ({ policy }) => ({ subject: policy })).mutation(({ ctx, input }) =>
    ctx.port.isolation.setPolicy(input.policy, ctx.actor),
  ),
});
