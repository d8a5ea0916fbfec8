/** API types for servers that were frozen instead of shut down, and for their forensic archives. */
import type { IsolationArchive } from "../../../isolation/isolation-archive.ts";

/** What happens to a server that is discarded for misbehaviour. */
export const isolationPolicies = ["shut-down", "isolate"] as const;
export type IsolationPolicy = (typeof isolationPolicies)[number];

export type { IsolationArchive };

export interface Isolation {
  policy: IsolationPolicy;
  /** Newest first. */
  archives: IsolationArchive[];
  /** Nodes that did not answer, so that their archives may be missing. */
  unreachable: string[];
  /** Servers that are frozen now. */
  underWay: string[];
  /** For each host. */
  limits: { archives: number; bytes: number };
}
