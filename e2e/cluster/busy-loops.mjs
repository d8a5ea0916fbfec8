/**
 * Other work on the machine: processes that compute for ever. Each has a session of its own, since Linux gives sessions, not
 * processes, equal shares of the processors. They are ended by their process ids, and end by themselves when this program is gone.
 */
import { spawn } from "node:child_process";

const LOOP =
  "const parent = process.ppid; for (let n = 0; ; n++) if (n % 1e8 === 0 && process.ppid !== parent) process.exit();";

/**
 * @param {number} count
 * @returns {{ end: () => void }}
 */
export function startBusyLoops(count) {
  // Without this program's environment, by which they would be taken for processes of its cluster.
  const loops = Array.from({ length: count }, () =>
    spawn(process.execPath, ["-e", LOOP], { stdio: "ignore", detached: true, env: {} }),
  );
  const end = () => {
    process.off("exit", end);
    for (const loop of loops) loop.kill("SIGKILL");
  };
  process.once("exit", end);
  return { end };
}
