/**
 * The ambush on released changes for which one replica holds different content. That replica confirms what the others
 * hold, then lists its own content in the settlement, where only a few lists must decide between the two.
 */
import { twoFaced, whisper } from "@redoubt/adversary";
import type { WorldPlan } from "../../world-plan.ts";
import { ambushed } from "./ambush.ts";

const ACCOMPLICE = "state-replica-1";

export function whispered(plan: WorldPlan): WorldPlan {
  return {
    ...ambushed(plan),
    behavioursOf: (server) => {
      if (server === ACCOMPLICE) return [twoFaced];
      return server.startsWith("execution-server") ? [whisper] : [];
    },
    accomplices: new Set([ACCOMPLICE]),
  };
}
