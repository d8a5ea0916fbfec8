/** The values of the feed that pages list. They are apart from its schemas, so that a page does not load zod for them. */

/** How urgent an event is. "critical" means that no fault tolerance is left or a wrong reply may have been released. */
export const feedSeverities = ["info", "notice", "warning", "critical"] as const;

/** Why a request was quarantined, as a category of evidence. */
export const quarantineReasons = [
  "signature",
  "rule",
  "acceptance-test",
  "access-violation",
  "checksum-mismatch",
  "repeated-timeout",
  "crash",
  "leak",
  "replica-flood",
  "intrusion-detection",
] as const;

/** Review states of a quarantined request; doing nothing leaves it quarantined, and an expired one is rejected, never released. */
export const quarantineStates = [
  "new",
  "claimed",
  "waiting-second",
  "released",
  "confirmed",
  "expired",
  "rejected",
] as const;
