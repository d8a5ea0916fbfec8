/**
 * The two-person rule for releases, as a pure function. One user may release at low severity. High severity needs a
 * request and a different user with the approver role. Administrators and the CLI are not exempt.
 */

import { isDecided } from "@redoubt/shared";
import type { Actor } from "../../api/actor.ts";
import { isAllowed } from "../../api/permissions.ts";
import type { QuarantineItem } from "./types.ts";

export type ReleaseDecision = { kind: "release" } | { kind: "request-second" } | { kind: "refuse"; sentence: string };

export function decideRelease(
  item: Pick<QuarantineItem, "severity" | "state"> & { who: Pick<QuarantineItem["who"], "releaseRequestedBy"> },
  actor: Pick<Actor, "name" | "role">,
): ReleaseDecision {
  if (isDecided(item.state)) {
    return {
      kind: "refuse",
      sentence: `This request was already ${item.state}; a decision is taken once, unless it is reopened.`,
    };
  }
  if (item.severity === "low") return { kind: "release" };
  const requester = item.who.releaseRequestedBy;
  if (requester === null) return { kind: "request-second" };
  if (requester === actor.name) {
    return { kind: "refuse", sentence: "You asked for this release yourself; another person must approve it." };
  }
  if (!isAllowed(actor.role, "quarantine.approve")) {
    return {
      kind: "refuse",
      sentence: `${requester} requested this release; a user with the approver role must approve it.`,
    };
  }
  return { kind: "release" };
}
