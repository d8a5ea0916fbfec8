/** API types for actions that take a while. */

export interface LongAction {
  kind: "degree-change" | "moves" | "rejuvenation" | "replacement" | "deployment" | "backup" | "rotation";
  title: string;
  /** Its current step, or what it is waiting for. */
  detail: string;
  /** It is blocked or makes no progress, and an incident is open for that. */
  isStuck: boolean;
}
