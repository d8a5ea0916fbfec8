/**
 * Collapses repeated log lines: a line is written once, then once a minute with a repeat count. A fault that lasts for
 * days must not fill the disk or drown out the rest of the log.
 */
import { trimOldest } from "@redoubt/shared";
import type { DestinationStream } from "pino";

const WINDOW_MS = 60_000;
/** How many distinct lines are tracked; the oldest is evicted. */
const LINES_MAX = 256;
const TIME = /"time":"[^"]*",/;

interface Seen {
  readonly sinceMs: number;
  /** The newest suppressed line, and the number of suppressed lines. */
  last: string;
  repeated: number;
}

/** Lines count as equal if they differ only in their time. Debug output is never collapsed. */
export function foldRepeated(stream: DestinationStream): DestinationStream {
  const seen = new Map<string, Seen>();
  const begin = (key: string): void => {
    seen.delete(key);
    seen.set(key, { sinceMs: performance.now(), last: "", repeated: 0 });
    // An evicted line's count is still written, because its timer holds a reference.
    trimOldest(seen, LINES_MAX);
  };
  return {
    write(line) {
      const key = line.replace(TIME, "");
      const known = seen.get(key);
      const passedMs = known === undefined ? WINDOW_MS : performance.now() - known.sinceMs;
      if (
        known === undefined ||
        (known.repeated === 0 && passedMs >= WINDOW_MS) ||
        line.startsWith('{"level":"debug"')
      ) {
        begin(key);
        stream.write(line);
        return;
      }
      known.last = line;
      if (++known.repeated > 1) return;
      const report = (): void => {
        begin(key);
        stream.write(`${known.last.trimEnd().slice(0, -1)},"repeated":${known.repeated}}\n`);
      };
      setTimeout(report, Math.max(0, WINDOW_MS - passedMs)).unref();
    },
  };
}
