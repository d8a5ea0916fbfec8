/** API types for actions that take a while. */
import type { TaskProgress } from "@redoubt/shared";
import type { JobKind } from "./overlaps.ts";

export interface LongAction {
  kind: JobKind | "deployment" | "recovery" | "horizon";
  title: string;
  /** Its current step, or what it is waiting for. */
  detail: string;
  /** It is blocked or makes no progress, and an incident is open for that. */
  isStuck: boolean;
  /** The tasks of servers that it waits for; absent if there are none. */
  progress?: TaskProgress[];
}
