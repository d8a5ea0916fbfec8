/** API types for the nodes' intrusion detection systems and their findings. */
import type { Detector } from "@redoubt/shared";

export const detectorTitles: Readonly<Record<Detector, string>> = {
  aide: "AIDE",
  auditd: "auditd",
  falco: "Falco",
  suricata: "Suricata",
  wazuh: "Wazuh",
};

export interface NewDetectorFeed {
  node: string;
  detector: Detector;
  /** Absolute path on that node. */
  file: string;
}

/** A file that a node's agent follows. */
export interface DetectorStatus extends NewDetectorFeed {
  feedId: string;
  /** Why nothing can be read; null: all is well. */
  problem: string | null;
  /** When something new was last read there. */
  lastLineAt: string | null;
  lines: number;
  /** Lines that are not in the tool's format. */
  unreadable: number;
  /** The last of them, with long tokens masked. Only for those who may configure detectors. */
  lastUnreadable?: string;
  /** Passed over, because too much came at once. */
  skippedBytes: number;
}

/** What one tool found on a node, until somebody has looked. */
export interface Suspicion {
  node: string;
  title: string;
  severity: "notice" | "warning";
  since: string;
  /** Oldest first; lines of a text. */
  findings: { at: string; text: string }[];
}
