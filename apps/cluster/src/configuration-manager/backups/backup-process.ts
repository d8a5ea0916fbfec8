/** Runs a scheduled backup in a process of its own: a backup pauses the manager, and should survive a restart of the manager. */
import { spawn } from "node:child_process";
import { join } from "node:path";
import { inheritedEnvironment } from "../../env.ts";

const OUTPUT_CHARACTERS_MAX = 2_000;

export interface ScheduledRequest {
  readonly data: string;
  readonly file: string;
  readonly keyFile: string | undefined;
  readonly scheduled: { readonly id: string; readonly keep: number };
}

/** Resolves when the process has exited, with the reason to report if it left no record of its own. */
export function runBackupProcess(request: ScheduledRequest): Promise<string> {
  const launcher = join(import.meta.dirname, "..", "..", "launch.js");
  return new Promise((resolve) => {
    const child = spawn(process.execPath, [launcher, JSON.stringify({ command: "backup", ...request })], {
      detached: true,
      stdio: ["ignore", "ignore", "pipe"],
      env: inheritedEnvironment(),
    });
    let output = "";
    child.stderr?.setEncoding("utf8").on("data", (text: string) => {
      output = (output + text).slice(-OUTPUT_CHARACTERS_MAX);
    });
    child.once("error", (error) => resolve(`the backup process did not start: ${error.message}`));
    child.once("close", (code, signal) =>
      resolve(output.trim().split("\n").at(-1) || `the backup process exited (${signal ?? code})`),
    );
  });
}
