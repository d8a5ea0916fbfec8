/** Commands as somebody types them, in a shell that knows nothing of the npm that runs the tests. */
import { outputOf, type Running, startCommand } from "../harness/command.ts";

/** An installation from Git builds the whole product, which takes over ten minutes on a slow machine. */
const limitMs = 20 * 60_000;

// The settings of this repository's npm are in these.
const environment = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => !/^(npm_|REDOUBT_|NODE_ENV$|INIT_CWD$)/i.test(name)),
);
// What npm knows of packages already is new enough for a test.
Object.assign(environment, { npm_config_prefer_offline: "true", npm_config_audit: "false" });

let running: Running | undefined;

/** Ends the command that is under way. */
export const endShell = () => running?.signal("SIGTERM");

/** @returns standard output; rejects with the end of everything it said when the command fails */
export function shell(folder: string, command: string): Promise<string> {
  running = startCommand(["/bin/sh", "-c", command], { cwd: folder, environment, limitMs, detached: false });
  return outputOf(command, running);
}
