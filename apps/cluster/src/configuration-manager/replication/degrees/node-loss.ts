/** Computes what the cluster would lack if it lost some of its nodes. */
import { keepsState } from "@redoubt/protocol";
import { SERVER_COMPONENTS } from "@redoubt/shared";
import type { Membership } from "../../membership/membership.ts";
import type { Degrees } from "./degrees.ts";

interface Parts {
  readonly membership: Pick<Membership, "of">;
  readonly degrees: Pick<Degrees, "statusOf">;
}

/** Why the cluster could not serve without these nodes; null if it could. */
export function lostWithout({ membership, degrees }: Parts, nodes: readonly string[]): string | null {
  for (const component of SERVER_COMPONENTS.filter(keepsState)) {
    const servers = membership.of(component);
    const left = servers.filter(({ node }) => !nodes.includes(node)).length;
    const { quorum } = degrees.statusOf(component);
    if (left < quorum)
      return `of ${servers.length} ${component.replaceAll("-", " ")}s ${left} would be left, and ${quorum} are needed`;
  }
  return null;
}
