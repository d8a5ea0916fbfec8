/**
 * The CPU priority of a whole session, on a kernel that schedules by session (autogroups). Unlike a process's own nice
 * value, it counts against other sessions, and can be raised again without privileges.
 */
import { writeFileSync } from "node:fs";

/** The kernel allows unprivileged users one change in 100 ms. */
export const SESSION_RETRY_MS = 110;

/** `pid` must lead a session of its own. False if the change should be tried again. */
export function setSessionNice(pid: number, nice: number): boolean {
  try {
    writeFileSync(`/proc/${pid}/autogroup`, String(nice), { flag: "r+" });
    return true;
  } catch (error) {
    // Any other error means that the process is gone, or that this system has no autogroups.
    return (error as NodeJS.ErrnoException).code !== "EAGAIN";
  }
}
