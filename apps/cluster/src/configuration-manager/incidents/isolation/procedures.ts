/** Servers that are frozen instead of shut down, and their archives. archive-download.ts serves the archive files. */
import { z } from "zod";
import { nameInput, reasonInput } from "../../api/inputs.ts";
import { change, read } from "../../api/trpc.ts";
import type { Isolation } from "./isolation.ts";
import { isolationPolicies } from "./types.ts";

const isolateInput = z.object({
  server: nameInput,
  /** Proceed even if too few servers would remain. */
  force: z.boolean().default(false),
  reason: reasonInput,
});
const policyInput = z.object({
  policy: z.enum(isolationPolicies, `expected one of ${isolationPolicies.join(", ")}`),
});

export const isolationProcedures = (isolation: Isolation) => ({
  show: read("metadata.read").query(() => isolation.show()),
  isolate: change("server.isolate", isolateInput, ({ server, reason }) => ({ subject: server, reason })).mutation(
    ({ ctx, input }) => isolation.isolate(input, ctx.actor),
  ),
  setPolicy: change("server.isolate", policyInput, ({ policy }) => ({ subject: policy })).mutation(({ ctx, input }) =>
    isolation.setPolicy(input.policy, ctx.actor),
  ),
});
