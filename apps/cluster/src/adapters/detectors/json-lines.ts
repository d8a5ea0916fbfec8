/** Tools that write one JSON object per line: Falco (`json_output: true`), Suricata (EVE) and Wazuh (alerts.json). */
import { z } from "zod";
import { tryOr } from "../try-or.ts";
import type { Finding, LineReader } from "./formats.ts";

const falco = z.object({ rule: z.string(), priority: z.string(), output: z.string().default("") });
const suricata = z.object({
  event_type: z.string(),
  src_ip: z.string().default("?"),
  dest_ip: z.string().default("?"),
  dest_port: z.number().optional(),
  alert: z.object({ signature: z.string(), signature_id: z.number(), severity: z.number() }).optional(),
});
const wazuh = z.object({
  rule: z.object({ level: z.number(), description: z.string(), id: z.coerce.string() }),
  agent: z.object({ name: z.string() }).optional(),
  syscheck: z.object({ path: z.string() }).optional(),
});

/** Most of Suricata's lines are not alerts, and are not worth parsing. */
const SURICATA_ALERT = /"event_type"\s*:\s*"alert"/;

const SURICATA_EVENT = /^\{.*"event_type"\s*:/;

const FALCO_SEVERITIES: Readonly<Record<string, Finding["severity"]>> = {
  emergency: "warning",
  alert: "warning",
  critical: "warning",
  error: "warning",
  warning: "warning",
  notice: "notice",
};
/** Wazuh sends mail from level 12; levels from 7 indicate a change or an attempted attack. */
const WAZUH_WARNING = 12;
const WAZUH_NOTICE = 7;

function parse<Value>(schema: z.ZodType<Value>, line: string): Value | undefined {
  return tryOr(() => schema.safeParse(JSON.parse(line)).data, undefined);
}

export const readFalco: LineReader = (line) => {
  const event = parse(falco, line);
  if (event === undefined) return "unreadable";
  const priority = event.priority.toLowerCase();
  if (["informational", "info", "debug"].includes(priority)) return null;
  const severity = Object.hasOwn(FALCO_SEVERITIES, priority) ? FALCO_SEVERITIES[priority] : undefined;
  return severity === undefined ? "unreadable" : { severity, text: `${event.rule}: ${event.output}` };
};

export const readSuricata: LineReader = (line) => {
  if (!SURICATA_ALERT.test(line)) return SURICATA_EVENT.test(line) ? null : "unreadable";
  const event = parse(suricata, line);
  if (event?.alert === undefined) return "unreadable";
  const { signature, signature_id: id, severity } = event.alert;
  const to = event.dest_port === undefined ? event.dest_ip : `${event.dest_ip} port ${event.dest_port}`;
  // 1 is the most severe; 3 and above are informational.
  if (severity > 2) return null;
  return {
    severity: severity === 1 ? "warning" : "notice",
    text: `${signature} (${id}), from ${event.src_ip} to ${to}`,
  };
};

export const readWazuh: LineReader = (line) => {
  const event = parse(wazuh, line);
  if (event === undefined) return "unreadable";
  const { level, description, id } = event.rule;
  if (level < WAZUH_NOTICE) return null;
  const about = [event.syscheck?.path, event.agent && `on ${event.agent.name}`].filter((part) => part !== undefined);
  return {
    severity: level >= WAZUH_WARNING ? "warning" : "notice",
    text: `${[description, ...about].join(" ")} (rule ${id}, level ${level})`,
  };
};
