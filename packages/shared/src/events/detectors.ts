/**
 * External intrusion detection systems: the log files that a node agent follows, and the findings in them. A finding is
 * unverified, so it marks the node as suspect but stops nothing.
 */

/** Tools whose report format is supported. */
export const DETECTORS = ["aide", "auditd", "falco", "suricata", "wazuh"] as const;
export type Detector = (typeof DETECTORS)[number];

/** A file that the agent of this node follows. */
export interface DetectorFeed {
  readonly feedId: string;
  readonly node: string;
  readonly detector: Detector;
  /** Absolute path on the node. */
  readonly file: string;
}

/** One finding of a tool, with its number of occurrences since the last report. */
export interface DetectorFinding {
  readonly severity: "notice" | "warning";
  /** A human-readable line: the rule and its subject. */
  readonly text: string;
  readonly count: number;
}

export const FINDINGS_PER_REPORT_MAX = 20;
export const FINDING_LENGTH_MAX = 300;

/** Findings that the manager has not acknowledged yet. They are resent under the same number until it does. */
export interface DetectorFindings {
  readonly number: number;
  readonly findings: readonly DetectorFinding[];
  /** Number of findings dropped beyond the limit. */
  readonly more: number;
}

/** Status of a followed file. */
export interface DetectorReport {
  readonly feedId: string;
  /** Why the file cannot be read; null if it can. */
  readonly problem: string | null;
  /** When something was last written there, as far as this agent has seen (ms since 1970). */
  readonly lastLineAt: number | null;
  readonly lines: number;
  /** Lines that are not in the tool's format. */
  readonly unreadable: number;
  /** The start of the last of them, with long tokens masked. */
  readonly lastUnreadable?: string | undefined;
  /** Bytes skipped because too much was written at once. */
  readonly skippedBytes: number;
  readonly found?: DetectorFindings | undefined;
}
