/** What the manager's memory holds about the running or last rotation. It contains no secret. */
import { z } from "zod";

export const SECRET_GROUPS = ["authority", "user-key", "access", "alert-key"] as const;
export type SecretGroup = (typeof SECRET_GROUPS)[number];

export const ROTATION_PHASES = ["prepare", "install", "restart", "renew", "retire", "done"] as const;
export type RotationPhase = (typeof ROTATION_PHASES)[number];

export const storedRotationSchema = z.object({
  id: z.string(),
  groups: z.array(z.enum(SECRET_GROUPS)),
  phase: z.enum(ROTATION_PHASES),
  by: z.object({ name: z.string(), via: z.enum(["local", "console", "token"]) }),
  startedAt: z.number(),
  endedAt: z.number().nullable(),
  /** The nodes whose new key is recorded. */
  rekeyed: z.array(z.string()),
});
export type StoredRotation = z.infer<typeof storedRotationSchema>;
