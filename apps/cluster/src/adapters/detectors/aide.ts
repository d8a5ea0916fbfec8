/**
 * Reads AIDE's reports, as text or JSON, with or without `report_summarize_changes` and `report_grouped`. Each added, removed or
 * changed file is a finding:
 *
 *     f > ... ....H.. . : /etc/passwd          "/etc/passwd": "f > ... ....H.. . "
 *     changed: /etc/passwd                     "/etc/passwd": "changed"              "changed": [ "/etc/passwd" ]
 *
 * In a summary, the first letter is the file type and the others name the attributes that differ.
 */
import { tryOr } from "../try-or.ts";
import type { Finding, LineReader } from "./formats.ts";

/** Any letter is accepted, because AIDE adds attributes from version to version. */
const SUMMARY = "[fdlbcpsDPo?!][-+A-Za-z.: <>=!]{10,24}";
const CHANGE = `added|removed|changed|${SUMMARY}`;
const PLAIN_ENTRY = new RegExp(`^(${CHANGE}?): (/.*)$`, "s");
const JSON_ENTRY = new RegExp(`^ {4}("/.*"): "(${CHANGE})",?$`, "s");
const JSON_ELEMENT = /^ {4}("\/.*"),?$/s;
const JSON_SECTION = /^ {2}"(\w+)": [[{]$/;
const DIFFERENCES = /^(?: {2}"outline": ")?AIDE found differences/;
const START = /^(?:Start timestamp: | {2}"start_time": )/;
const END = /^(?:End timestamp: | {2}"end_time": )/;

/** Lines that are part of a report but name no change. */
const OTHER_LINES = [
  /^(?:-+|[{}]|Summary:|AIDE (?:found NO|successfully) .*|New AIDE database written to .*|Number of entries:.*)$/,
  /^(?:(?:Added|Removed|Changed)[a-z, ]* entries|Detailed information about changes|The attributes of the .*):$/,
  /^(?:Limit|Root prefix|Config version|(?:Report|Verbose) level|(?:Ignored|Forced) [a-z0-9 ]*attributes): /,
  /^(?:File|Directory|Link|FIFO|Socket|Door|Port|(?:Block|Character) device|Unknown file type): \//,
  /^Entry \/.* in databases has different attributes: /,
  // The path of a database, counts, and attributes with their continuation lines.
  /^\/|^ {1,2}[A-Za-z][\w -]*:|^ {10}/,
  /^ +(?:"|[\]}],?$)/,
];

function findingOf(change: string, path: string): Finding {
  const isNew = change === "added" || change.includes("+++++");
  const isRemoved = change === "removed" || change.includes("-----");
  return { severity: "warning", text: `${isNew ? "new" : isRemoved ? "removed" : "changed"} file ${path}` };
}

const UNLISTED: Finding = { severity: "warning", text: "differences found, but the report does not list the files" };

export function createAideReader(): LineReader {
  let section = "changed";
  let hasStarted = false;
  /** The report has announced differences and listed none so far. */
  let isEntryMissing = false;
  const entryOf = (line: string): Finding | undefined => {
    const [, change, path] = PLAIN_ENTRY.exec(line) ?? [];
    if (change !== undefined && path !== undefined) return findingOf(change, path);
    const [, quoted, summary] = JSON_ENTRY.exec(line) ?? [];
    if (quoted !== undefined && summary !== undefined) return findingOf(summary, unquoted(quoted));
    const [, element] = ["added", "removed", "changed"].includes(section) ? (JSON_ELEMENT.exec(line) ?? []) : [];
    return element === undefined ? undefined : findingOf(section, unquoted(element));
  };
  return (line) => {
    const entry = entryOf(line);
    if (entry !== undefined) {
      isEntryMissing = false;
      return entry;
    }
    section = JSON_SECTION.exec(line)?.[1] ?? section;
    if (START.test(line)) hasStarted = true;
    else if (DIFFERENCES.test(line)) {
      // With report_level=minimal this line is the whole report.
      if (!hasStarted) return UNLISTED;
      isEntryMissing = true;
    } else if (END.test(line)) {
      const wasMissing = isEntryMissing;
      hasStarted = false;
      isEntryMissing = false;
      if (wasMissing) return UNLISTED;
    } else if (!OTHER_LINES.some((known) => known.test(line))) return "unreadable";
    return null;
  };
}

/** AIDE does not escape control characters, and some versions do not escape quotes. */
function unquoted(text: string): string {
  return tryOr(() => JSON.parse(text) as string, text.slice(1, -1));
}
