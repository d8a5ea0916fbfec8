/** API types for rejuvenation. Times are ISO 8601 UTC. */
import type { Component, NodeState, ServerState } from "@redoubt/shared";

/** One rejuvenation round, and the fault tolerance during it. */
export interface RenewalRound {
  startedAt: string;
  /** Null while in progress. */
  endedAt: string | null;
  /** The components that are configured to tolerate a fault. */
  components: {
    component: ServerAge["component"];
    byDesign: number;
    /** The lowest fault tolerance during the round. */
    least: number;
    /** The number of faults tolerated from each time on. */
    timeline: { at: string; faults: number }[];
  }[];
}

/** The age of a server's or node agent's process, which bounds how long an intruder could have been in it. */
export interface ServerAge {
  name: string;
  component: Component;
  node: string;
  state: ServerState | NodeState;
  /** When its process started; null if none is running. */
  startedAt: string | null;
  /** When it is due for rejuvenation, if it can be spared; null if it is not rejuvenated by age. */
  dueAt: string | null;
  /** The progress of its rejuvenation, or why that must wait; null if none is due. */
  renewal: string | null;
}
