/**
 * Background CPU load: processes that loop forever. Each has its own session, because Linux shares the CPU equally
 * between sessions, not processes. They are killed by PID, and exit by themselves when this program exits.
 */
import { spawn } from "node:child_process";

const LOOP =
  "const parent = process.ppid; for (let n = 0; ; n++) if (n % 1e8 === 0 && process.ppid !== parent) process.exit();";

export function startBusyLoops(count: number): { end: () => void } {
  // They must not inherit this program's environment, which would identify them as processes of its cluster.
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
