/** Opens Node's inspector in a process of the test's cluster. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { isFree } from "../../tooling/setup/ports.mjs";
import { until } from "./wait.ts";

export const INSPECTOR_LIMIT_MS = 30_000;
const PORT = 9_229;

/** Of `node`, for a program that uses `inspector-session.mjs`. The inspector's URL follows. */
export const inspectingArguments = (program: string): string[] => [
  "--experimental-websocket",
  "--no-warnings",
  program,
];

/** SIGUSR1 opens the inspector. Its address is taken from the server's own log, so no other process can be reached. */
export async function inspectorOf(data: string, server: string, signal: () => unknown): Promise<string> {
  const log = (): string => readFileSync(join(data, "logs", `${server}.log`), "utf8");
  // A busy process closes its inspector some time after the client has left.
  await until(`port ${PORT} is free`, INSPECTOR_LIMIT_MS, () => isFree("127.0.0.1", PORT));
  const earlier = log().length;
  await signal();
  return until(
    `the inspector of ${server}`,
    INSPECTOR_LIMIT_MS,
    async () => /Debugger listening on (ws:\/\/127\.0\.0\.1:\S+)/.exec(log().slice(earlier))?.[1],
  );
}
