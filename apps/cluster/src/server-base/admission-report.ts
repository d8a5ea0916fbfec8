import type { ServerProcess } from "../runtime/server-process.ts";

const POLL_MS = 100;

/** A learner reports its health as soon as it counts, because a degree change is waiting for that. */
export function reportAdmission(server: ServerProcess, isAdmitted: () => boolean): void {
  const timer = setInterval(() => {
    if (!isAdmitted()) return;
    clearInterval(timer);
    server.healthChanged();
  }, POLL_MS).unref();
  server.onStop(async () => clearInterval(timer));
}
