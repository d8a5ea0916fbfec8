/** A mount namespace of a test's own, for small file systems that it can fill. Nothing is mounted on the machine itself. */
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";

export const NO_PRIVATE_MOUNTS =
  spawnSync("unshare", ["--mount", "mount", "-t", "tmpfs", "tmpfs", "/mnt"]).status === 0
    ? null
    : "this user may not mount a tmpfs in a mount namespace (run as root on Linux)";

export interface PrivateMounts {
  /** Put before a command to run it inside the namespace. */
  readonly prefix: readonly string[];
  mount(...words: string[]): void;
  /** The same path as seen from outside the namespace. */
  outside(path: string): string;
  close(): void;
}

export async function openPrivateMounts(): Promise<PrivateMounts> {
  // It holds the namespace until its standard input closes.
  const holder = spawn("unshare", ["--mount", "--propagation", "private", "sh", "-c", "echo; read _"]);
  await once(holder.stdout, "data");
  const enter = [`--mount=/proc/${holder.pid}/ns/mnt`];
  return {
    prefix: ["nsenter", ...enter],
    mount: (...words) => void execFileSync("nsenter", [...enter, "mount", ...words]),
    outside: (path) => `/proc/${holder.pid}/root${path}`,
    close: () => void holder.stdin.end(),
  };
}
