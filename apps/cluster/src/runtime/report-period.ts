/**
 * The heartbeat interval of servers and node agents: one second, or two while they are idle and the machine's timers
 * are punctual. The manager suspects any that is silent for three seconds, idle or not.
 */
import { busyShareSinceLast } from "./busy-share.ts";

export const REPORT_PERIOD_MS = 1_000;
export const RESTING_REPORT_PERIOD_MS = 2_000;
const BUSY_SHARE = 0.02;
const LATE_MS = 50;
const QUIET_REPORTS = 10;

/** The period for `inStep`. */
export function reportPeriod(busyShare: () => number = busyShareSinceLast()): (lateMs: number) => number {
  let quietReports = 0;
  return (lateMs) => {
    quietReports = busyShare() > BUSY_SHARE || lateMs > LATE_MS ? 0 : quietReports + 1;
    return quietReports > QUIET_REPORTS ? RESTING_REPORT_PERIOD_MS : REPORT_PERIOD_MS;
  };
}
