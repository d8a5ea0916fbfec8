/** The running or last job that moves servers between nodes, as the manager's memory holds it. */
import { SERVER_COMPONENTS } from "@redoubt/shared";
import { z } from "zod";

const move = z.object({
  server: z.string(),
  component: z.enum(SERVER_COMPONENTS),
  from: z.string(),
  to: z.string(),
  /** The server is placed on `to` from `starting` on. */
  state: z.enum(["pending", "stopping", "starting", "done"]),
  /** An administrator had stopped the server before the move. */
  wasStopped: z.boolean().optional(),
  /** The identity of a replica's journal on the old node. */
  formerJournal: z.string().optional(),
});
export type StoredMove = z.infer<typeof move>;

export const moveJobSchema = z.object({
  id: z.string(),
  /** `recover`: the manager places the servers of revoked nodes by itself. */
  kind: z.enum(["remove", "rebalance", "recover"]),
  /** The node that is being removed. */
  node: z.string().nullable(),
  /** A lost regulator may be replaced without its logs. */
  force: z.boolean(),
  moves: z.array(move),
  state: z.enum(["running", "done", "failed", "stopped"]),
  detail: z.string(),
  startedBy: z.string(),
  startedAt: z.number(),
  endedAt: z.number().nullable(),
});
export type StoredMoveJob = z.infer<typeof moveJobSchema>;
