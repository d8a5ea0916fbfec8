/** The settings of the listener for remote clients, in their stored and user-facing forms. */
import { z } from "zod";
import { tracingOptionsSchema, tracingSchema } from "./tracing-settings.ts";
import { userIssuersSchema } from "./user-issuers.ts";

export const listenerSchema = z.object({
  address: z.string(),
  userIssuers: userIssuersSchema.optional(),
  tls: z.object({ certificate: z.string(), key: z.string() }).optional(),
  trustedProxies: z.array(z.string()),
  publicUrl: z.string().optional(),
  tracing: tracingSchema.optional(),
});
export type ListenerSettings = z.infer<typeof listenerSchema>;

/** Flags as they were given. */
export const listenerOptionsSchema = z.object({
  ...tracingOptionsSchema.shape,
  clientAddress: z.string().optional(),
  userIssuer: z.array(z.string()).optional(),
  tlsCert: z.string().optional(),
  tlsKey: z.string().optional(),
  trustProxy: z.array(z.string()).default([]),
  publicUrl: z.string().optional(),
});
export type ListenerOptions = z.infer<typeof listenerOptionsSchema>;
