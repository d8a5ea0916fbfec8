/**
 * External intrusion detection systems: the log files that a node agent follows, and the findings in them. A finding is
 * unverified, so it marks the node as suspect but stops nothing.
 */

/** Tools whose reports are understood. */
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

/** What a tool found, as often as it said so since the last report. */
export interface DetectorFinding {
  readonly severity: "notice" | "warning";
  /** One line for people: the rule, and what it is about. */
  readonly text: string;
  readonly count: number;
}

export const FINDINGS_PER_REPORT_MAX = 20;
export const FINDING_LENGTH_MAX = 300;

/** Findings that the manager has not confirmed yet; the same ones under the same number until it has. */
export interface DetectorFindings {
  readonly number: number;
  readonly findings: readonly DetectorFinding[];
  /** Findings beyond those that are kept. */
  readonly more: number;
}

/** How a file is being followed. */
export interface DetectorReport {
  readonly feedId: string;
  /** Why nothing can be read; null: all is well. */
  readonly problem: string | null;
  /** When something was last written there, as far as this agent has seen (ms since 1970). */
  readonly lastLineAt: number | null;
  readonly lines: number;
  /** Lines that are not in the tool's format. */
  readonly unreadable: number;
  /** The start of the last of them, with long tokens masked. */
  readonly lastUnreadable?: string | undefined;
  /** Bytes that were passed over, because too much came at once. */
  readonly skippedBytes: number;
  readonly found?: DetectorFindings | undefined;
}
