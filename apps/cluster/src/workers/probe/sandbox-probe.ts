/** Finds out whether a worker can run under a command line, and if not, why. */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";

const PROBE_TIMEOUT_MS = 30_000;
const CAUSE_LENGTH_MAX = 160;
const READY = "ready";
/** 1 on Ubuntu 24.04 and later, where a program needs an AppArmor profile to use user namespaces. */
const APPARMOR_SETTING = "/proc/sys/kernel/apparmor_restrict_unprivileged_userns";

/** Node's arguments for what every worker does at its start, without an application, whose faults must not count here. */
export const PROBE_ARGUMENTS: readonly string[] = [
  "--input-type=module",
  "--eval",
  `import { createHash } from "node:crypto";
   import { Socket } from "node:net";
   createHash("sha256").digest();
   new Socket({ fd: 1, readable: false }).end("${READY}");`,
];

/**
 * Runs a command line that ends with `PROBE_ARGUMENTS`, and returns why it failed. Throws if the probe itself could not
 * be made, so that an overloaded host never leads to a weaker sandbox.
 */
export function probeFailure([command = "", ...words]: readonly string[], input?: Uint8Array): string | undefined {
  if (!existsSync(command)) return `${command} is not installed`;
  const { error, status, signal, output } = spawnSync(command, words, {
    env: {},
    timeout: PROBE_TIMEOUT_MS,
    killSignal: "SIGKILL",
    stdio: [input ? "pipe" : "ignore", "pipe", "pipe"],
    ...(input && { input }),
  });
  const { code } = (error ?? {}) as NodeJS.ErrnoException;
  if (code === "EACCES" || code === "EPERM") return `${command} may not be executed`;
  // A command that fails early does not read its input.
  if (error && code !== "EPIPE") throw new Error(`the sandbox's probe of ${command} did not finish: ${error.message}`);
  if (status === 0 && String(output[1]) === READY) return undefined;
  return causeIn(String(output[2])) || `${command} exited with ${signal ? `signal ${signal}` : `code ${status}`}`;
}

/** The line of a failed process's error output that names the cause; "" if there is no output. */
export function causeIn(errorOutput: string): string {
  const lines = errorOutput.split("\n").map((line) => line.trim());
  const cause = lines.find((line) => /^\w*Error\b/.test(line)) ?? lines.find((line) => line !== "") ?? "";
  return cause.slice(0, CAUSE_LENGTH_MAX);
}

/** Adds the likely reason to an error of bubblewrap. */
export function withAppArmorHint(cause: string, setting: string = APPARMOR_SETTING): string {
  const isDenied = /^bwrap: .*(Permission denied|not permitted)/.test(cause);
  const isRestricted = isDenied && existsSync(setting) && readFileSync(setting, "latin1").trim() === "1";
  return isRestricted
    ? `${cause}; AppArmor restricts user namespaces, see docs/security/sandbox.md#ubuntu-2404-and-later`
    : cause;
}
