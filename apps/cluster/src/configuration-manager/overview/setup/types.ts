/** The checklist of a new cluster, in the order in which it is best done. */
export const setupSteps = ["mail-server", "subscription", "test-alert", "backup", "heartbeat", "drill"] as const;

export interface SetupStep {
  name: (typeof setupSteps)[number];
  state: "open" | "done" | "skipped" | "not-needed";
}
