/** The report format of each intrusion detection system. */
import type { Detector, DetectorFinding } from "@redoubt/shared";
import { createAideReader } from "./aide.ts";
import { readAuditd } from "./auditd.ts";
import { readFalco, readSuricata, readWazuh } from "./json-lines.ts";

export type Finding = Omit<DetectorFinding, "count">;

/** Null: a valid line that is not a finding. `unreadable`: the line is not in the tool's format. */
export type LineReader = (line: string) => Finding | null | "unreadable";

const STATELESS = { auditd: readAuditd, falco: readFalco, suricata: readSuricata, wazuh: readWazuh };

/** A reader for the lines of one file, in their order. */
export const createLineReader = (detector: Detector): LineReader =>
  detector === "aide" ? createAideReader() : STATELESS[detector];
