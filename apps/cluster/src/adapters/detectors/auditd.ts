/**
 * Reads the log of the Linux audit daemon, in its RAW and ENRICHED formats. A system call is a finding if its rule has a key that
 * begins with `redoubt` (`auditctl -w /etc/passwd -p wa -k redoubt-accounts`). Anomalies and failed integrity checks always are.
 *
 *     type=SYSCALL msg=audit(1767225600.123:4711): arch=c000003e syscall=257 success=yes exe="/usr/bin/vi" key="redoubt-accounts"
 */
import type { Finding, LineReader } from "./formats.ts";

/** auditd writes types that are newer than itself as UNKNOWN[number]. */
const RECORD = /^(?:node=\S+ )?type=([A-Z0-9_]+|UNKNOWN\[\d+\]) msg=audit\(\d+\.\d+:\d+\): ?(.*)$/s;
/** In the ENRICHED format, interpreted fields follow this byte without a space. */
const ENRICHMENT = "\u001d";
/** Joins the keys of a rule that has several. */
const KEY_SEPARATOR = "\u0001";
/** The kernel's ranges: 17xx and 21xx are anomalies, 18xx are integrity records. */
const ANOMALY = /^(?:ANOM_|UNKNOWN\[(?:17|21)\d\d\])/;
const INTEGRITY = /^(?:INTEGRITY_|UNKNOWN\[18\d\d\])/;
/** Fields that the kernel writes in hexadecimal when they hold a space, a quote or a control character. */
const ENCODED = new Set(["key", "exe", "comm"]);

const FIELD = /(?<![\w-])([\w-]+)=(?:"([^"]*)"|([^\s']+))/g;

const warning = (text: string): Finding => ({ severity: "warning", text });

export const readAuditd: LineReader = (line) => {
  const [, type = "", rest = ""] = RECORD.exec(line) ?? [];
  if (type === "") return "unreadable";
  const [fields = ""] = rest.split(ENRICHMENT);
  if (ANOMALY.test(type) || (INTEGRITY.test(type) && isIntegrityFailure(fields)))
    return warning(`${type} by ${programOf(fields)}`);
  if (type !== "SYSCALL" && type !== "URINGOP") return null;
  const keys = (field(fields, "key") ?? "").split(KEY_SEPARATOR).filter((key) => key.startsWith("redoubt"));
  if (keys.length === 0) return null;
  const user = `(user ${field(fields, "auid") ?? "unknown"})`;
  const outcome = field(fields, "success") === "no" ? "refused to" : "done by";
  return warning(`${keys.join(", ")}: ${outcome} ${programOf(fields)} ${user}`);
};

/** Loading a policy, measuring a file and updating an attribute are logged too, with `res=1` or without a result. */
const isIntegrityFailure = (fields: string): boolean => ["0", "no", "failed"].includes(field(fields, "res") ?? "");

const programOf = (fields: string): string => field(fields, "exe") ?? field(fields, "comm") ?? "a program";

function field(fields: string, name: string): string | undefined {
  const [, , quoted, bare] = [...fields.matchAll(FIELD)].find(([, each]) => each === name) ?? [];
  if (quoted !== undefined || bare === undefined || bare === "(null)") return quoted;
  const isHexadecimal = ENCODED.has(name) && /^(?:[0-9A-F]{2}){2,}$/.test(bare);
  return isHexadecimal ? Buffer.from(bare, "hex").toString("utf8").replaceAll("\0", " ") : bare;
}
