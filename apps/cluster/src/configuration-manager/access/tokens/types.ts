/** API tokens as the administration API shows them. Times are ISO 8601 UTC. */
import type { Role } from "../../api/actor.ts";

/** Not `approver`: the second approval of a release must come from a second person. */
export const tokenRoles = ["viewer", "operator", "reviewer", "admin", "auditor"] as const satisfies readonly Role[];
export type TokenRole = (typeof tokenRoles)[number];

export interface ApiTokenSummary {
  name: string;
  role: string;
  state: "active" | "expired" | "revoked";
  createdBy: string;
  createdAt: string;
  /** Null: it never expires. */
  expiresAt: string | null;
  lastUsedAt: string | null;
  revokedAt: string | null;
}
