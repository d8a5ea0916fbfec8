/** Runs backups and verifications in processes of their own: a backup pauses the manager, and should survive its restart. */
import { spawn } from "node:child_process";
import { join } from "node:path";
import type { RunRecord } from "../../../archive/backup-records.ts";
import { inheritedEnvironment } from "../../../env.ts";

const OUTPUT_CHARACTERS_MAX = 2_000;

export interface FileRequest {
  readonly data: string;
  readonly file: string;
  readonly keyFile: string | undefined;
  readonly withoutStores?: boolean | undefined;
}

export interface BackupProcessRequest extends FileRequest {
  readonly allowUnencrypted?: boolean | undefined;
  readonly scheduled?: { readonly id: string; readonly keep: number; readonly yieldMs: number };
  readonly requested?: { readonly id: string; readonly by: NonNullable<RunRecord["requestedBy"]> };
}

/** Resolves when the process has exited, with the reason to report if it left no record of its own. */
export const runBackupProcess = async (request: BackupProcessRequest): Promise<string> =>
  (await launch("backup", request)) ?? "the backup process exited without a result";

/** Resolves with the file's problem, or null if it has none. */
export const runVerifyProcess = (request: FileRequest, signal: AbortSignal) => launch("verify", request, signal);

/** Resolves with the error, or null on success. */
function launch(command: "backup" | "verify", request: FileRequest, stop?: AbortSignal): Promise<string | null> {
  const launcher = join(import.meta.dirname, "..", "..", "..", "launch.js");
  return new Promise((resolve) => {
    const child = spawn(process.execPath, [launcher, JSON.stringify({ command, ...request })], {
      detached: true,
      signal: stop,
      stdio: ["ignore", "ignore", "pipe"],
      env: inheritedEnvironment(),
    });
    let output = "";
    child.stderr?.setEncoding("utf8").on("data", (text: string) => {
      output = (output + text).slice(-OUTPUT_CHARACTERS_MAX);
    });
    child.once("error", (error) => resolve(`the ${command} process did not start: ${error.message}`));
    child.once("close", (code, signal) => {
      // The error follows the progress, and its further lines are indented.
      const error =
        signal === null &&
        output
          .trim()
          .split(/\n(?! )/)
          .at(-1);
      resolve(code === 0 ? null : error || `the ${command} process exited (${signal ?? code})`);
    });
  });
}
