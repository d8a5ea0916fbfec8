/** The actors that automatic degree changes are attributed to. */
import type { Actor } from "../../api/actor.ts";

const policy = (name: string): Actor => ({ name, role: "admin", via: "local" });

export const policies = {
  surgeStart: policy("rejuvenation"),
  surgeEnd: policy("end of rejuvenation"),
  failures: policy("failure statistics"),
  recovery: policy("automatic placement"),
} as const;

export const isPolicy = (actor: Actor): boolean => Object.values(policies).includes(actor);

export const decisionOf = (actor: Actor, wanted: number, faults: number | null, at: Date) => ({
  wanted,
  faults,
  deciderKind: isPolicy(actor) ? ("policy" as const) : ("person" as const),
  decidedBy: actor.name,
  at,
});
