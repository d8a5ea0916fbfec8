/** Setup instructions for each intrusion detection tool whose findings the console can show. */
import type { Detector } from "@redoubt/shared";

export interface Tool {
  readonly title: string;
  /** Where it usually writes. */
  readonly file: string;
  /** The output format that it must write, and which entries count. */
  readonly hint: string;
}

export const tools: Readonly<Record<Detector, Tool>> = {
  aide: {
    title: "AIDE",
    file: "/var/log/aide/aide.log",
    hint: "The file of its report_url, as text or JSON. Every difference counts.",
  },
  auditd: {
    title: "auditd",
    file: "/var/log/audit/audit.log",
    hint: "Anomalies, failed integrity checks, and rules with a key that begins with “redoubt” count.",
  },
  falco: {
    title: "Falco",
    file: "/var/log/falco/events.json",
    hint: "The file of its file_output, with json_output: true. Priority notice and above counts.",
  },
  suricata: {
    title: "Suricata",
    file: "/var/log/suricata/eve.json",
    hint: "Its EVE log. Alerts of severity 1 and 2 count.",
  },
  wazuh: {
    title: "Wazuh",
    file: "/var/ossec/logs/alerts/alerts.json",
    hint: "Its alerts as JSON. Level 7 and above counts.",
  },
};
