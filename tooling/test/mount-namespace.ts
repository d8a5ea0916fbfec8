/** A mount namespace of a test's own, so that its mounts are invisible to the machine and vanish with the test. */
import { type ChildProcess, execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { redoubtProgram } from "../setup/scratch.mjs";

export const canMount =
  spawnSync("unshare", ["--mount", "sh", "-c", "nsenter --version && mount -t tmpfs tmpfs /mnt"]).status === 0;
export const NO_MOUNTS = "this user may not mount a tmpfs in a mount namespace (run as root on Linux)";

/**
 * Keeps the namespace alive. When its input ends, however the test ended, it stops the cluster that was named last.
 * Nothing outside the namespace could, because the cluster's record of its processes may be on a private mount.
 */
const KEEPER = `echo; while read -r line; do data="$line"; done; [ -z "$data" ] || "$0" "$1" down --data "$data" >/dev/null 2>&1`;

/** Without the rights for a namespace, commands run directly and nothing can be mounted. */
export class MountNamespace {
  readonly #keeper: ChildProcess;
  readonly #closed: Promise<unknown>;

  private constructor(keeper: ChildProcess) {
    this.#keeper = keeper;
    this.#closed = once(keeper, "close");
  }

  static async open(): Promise<MountNamespace> {
    const keep = ["/bin/sh", "-c", KEEPER, process.execPath, redoubtProgram];
    const [command = "", ...args] = canMount ? ["unshare", "--mount", "--propagation", "private", ...keep] : keep;
    const keeper = spawn(command, args, { detached: true, stdio: ["pipe", "pipe", "inherit"] });
    await once(keeper.stdout, "data");
    return new MountNamespace(keeper);
  }

  /** The words of a command that runs these inside the namespace. */
  inside(...words: readonly string[]): string[] {
    return [...(canMount ? ["nsenter", "--mount", "--target", String(this.#keeper.pid)] : []), ...words];
  }

  /** The same path as seen from outside the namespace. */
  outside(path: string): string {
    return canMount ? `/proc/${this.#keeper.pid}/root${path}` : path;
  }

  mount(...words: readonly string[]): void {
    if (!canMount) throw new Error(NO_MOUNTS);
    const [command = "", ...args] = this.inside("mount", ...words);
    execFileSync(command, args);
  }

  /** The cluster in this folder is stopped when the namespace closes, or when this process dies. */
  stopAtEnd(data: string): void {
    this.#keeper.stdin?.write(`${data}\n`);
  }

  async close(): Promise<void> {
    this.#keeper.stdin?.end();
    await this.#closed;
  }
}
