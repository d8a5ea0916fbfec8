/** Schemas that the API checks on input and the manager checks again when it reads them from disk. */
import { z } from "zod";

export const heartbeatSettingsSchema = z.object({
  address: z
    .url({ protocol: /^https?$/, error: "expected an http or https URL" })
    .max(2_000, "expected at most 2000 characters"),
  intervalSeconds: z
    .int("expected a whole number of seconds")
    .min(5, "expected at least 5 seconds")
    .max(3_600, "expected at most an hour")
    .default(60),
});

export const signedHeadSchema = z.object({
  cluster: z.string().max(200),
  entry: z.int().min(0),
  hash: z.string().regex(/^[0-9a-f]{64}$/),
  at: z.iso.datetime(),
  signature: z.string().regex(/^[0-9a-f]{128}$/),
});
