/** What the manager asks of every agent, again and again, during a rotation of the cluster's secrets. */
import { z } from "zod";
import { defineOperation } from "./operation.ts";

const pem = z.string().max(8_192);

const stateSchema = z.object({
  /** The authorities and membership keys to accept, the ones in use first. Null leaves them as they are. */
  trust: z.object({ authorities: pem, membershipKeys: pem }).nullable(),
  /** For the first host, which fetches no secrets: contents by path in the data folder. Null removes a file. */
  files: z.record(z.string().regex(/^(secrets|ca)\/\w[\w.-]*$/), z.string().nullable()),
  /** The console is restarted once for each value. */
  consoleRestart: z.string().max(64).nullable(),
  /** The node's public key as the manager has recorded it, and whether the node has yet to make a new one. */
  nodeKey: z.object({ recorded: pem, isDue: z.boolean() }).nullable(),
});
export type RotationState = z.infer<typeof stateSchema>;

const progressSchema = z.object({
  /** What has not reached the state yet; null if everything has. */
  pending: z.string().max(200).nullable(),
  /** A public key that the node will use once the manager has recorded it. */
  nextNodeKey: z.string().max(512).nullable(),
});
export type RotationProgress = z.infer<typeof progressSchema>;

export const followRotation = defineOperation("rotation.follow", stateSchema, progressSchema, { isRepeatable: true });
