/** Reports detector files that are not fully read, since they would otherwise look like files without findings. */
import { type DetectorStatus, detectorTitles } from "../../incidents/detectors/types.ts";
import type { Finding } from "../health/finding.ts";

export function detectorFindings(feeds: readonly DetectorStatus[]): Finding[] {
  return feeds.flatMap(({ feedId, node, detector, file, problem, lines, unreadable, skippedBytes }): Finding[] => {
    const troubles = [
      ...(problem === null ? [] : [`the file cannot be read (${problem})`]),
      ...(unreadable === 0 ? [] : [`${unreadable} of ${lines} lines were not understood`]),
      ...(skippedBytes === 0 ? [] : [`${skippedBytes} bytes were skipped`]),
    ];
    if (troubles.length === 0) return [];
    const title = `${detectorTitles[detector]} on ${node}: ${troubles.join(", ")}`;
    const detail = `findings in ${file} may be missed`;
    return [{ kind: "detector", subject: feedId, level: "warning", severity: null, title, detail }];
  });
}
