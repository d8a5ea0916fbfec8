/** The rotation of the cluster's secrets. No input or answer holds a secret. */
import { z } from "zod";
import { change, read } from "../../api/trpc.ts";
import { SECRET_GROUPS } from "../../storage/stored-rotation.ts";
import type { Rotation } from "./rotation.ts";

const TARGETS = ["all", ...SECRET_GROUPS] as const;
const startSchema = z.object({
  secrets: z.enum(TARGETS, `expected one of ${TARGETS.join(", ")}`),
  reason: z.string().max(500, "expected at most 500 characters").optional(),
});

export const rotationProcedures = (rotation: Rotation) => ({
  show: read("secret.read").query(() => rotation.show()),
  start: change("secret.rotate", startSchema, ({ secrets, reason }) => ({
    subject: secrets,
    reason,
    summary: `Start the rotation of secrets: ${secrets}`,
  })).mutation(async ({ ctx, input }) => {
    await rotation.start(input.secrets, ctx.actor);
    return rotation.show();
  }),
});
