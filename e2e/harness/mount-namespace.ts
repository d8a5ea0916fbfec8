/** Runs commands in a private mount namespace, so that a test's mounts are invisible to the machine and vanish with the test. */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { redoubtProgram } from "../../tooling/setup/scratch.mjs";
import { outputOf, startCommand } from "./command.ts";
import { LocalCluster, type LocalOptions } from "./local-cluster.ts";

export const canMount = spawnSync("unshare", ["--mount", "nsenter", "--version"]).status === 0;
export const NO_MOUNTS = "mounts need the right to create a mount namespace (root on Linux, with unshare and nsenter)";

/** Keeps the namespace alive. When its input ends, however the test ended, it stops the cluster that was named last. */
const KEEPER = `echo; while read -r line; do data="$line"; done; [ -z "$data" ] || "$0" "$1" down --data "$data" >/dev/null 2>&1`;

/** Without the rights for a namespace, commands run directly. */
export class MountNamespace {
  readonly #keeper: ChildProcess;

  private constructor(keeper: ChildProcess) {
    this.#keeper = keeper;
  }

  static async open(): Promise<MountNamespace> {
    const keep = ["/bin/sh", "-c", KEEPER, process.execPath, redoubtProgram];
    const [command = "", ...args] = canMount ? ["unshare", "--mount", "--propagation", "private", ...keep] : keep;
    const keeper = spawn(command, args, { detached: true, stdio: ["pipe", "pipe", "inherit"] });
    await once(keeper.stdout, "data");
    return new MountNamespace(keeper);
  }

  /** The cluster in this folder is stopped when the namespace closes. */
  stopAtEnd(data: string): void {
    this.#keeper.stdin?.write(`${data}\n`);
  }

  get #enter(): string[] {
    return canMount ? ["nsenter", "--mount", "--target", String(this.#keeper.pid)] : [];
  }

  /** A cluster whose commands run in the namespace. */
  cluster({ node = [process.execPath], ...options }: LocalOptions): LocalCluster {
    return new LocalCluster({ ...options, node: [...this.#enter, ...node] });
  }

  /** Runs a shell script with these variables and returns its output. Rejects if it fails. */
  async shell(script: string, variables: Record<string, string> = {}): Promise<string> {
    const environment = { ...process.env, ...variables };
    return outputOf(script, startCommand([...this.#enter, "/bin/sh", "-ec", script], { environment }));
  }

  async close(): Promise<void> {
    this.#keeper.stdin?.end();
    await once(this.#keeper, "close");
  }
}
