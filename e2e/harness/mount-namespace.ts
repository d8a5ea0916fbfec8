/** Runs commands in a private mount namespace, so that a test's mounts are invisible to the machine and vanish with the test. */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { redoubtProgram } from "../../tooling/setup/scratch.mjs";

export const canMount = spawnSync("unshare", ["--mount", "nsenter", "--version"]).status === 0;
export const NO_MOUNTS = "mounts need the right to create a mount namespace (root on Linux, with unshare and nsenter)";

const COMMAND_LIMIT_MS = 240_000;
/** Keeps the namespace alive. When its input ends, however the test ended, it stops the cluster that was named last. */
const KEEPER = `echo; while read -r line; do data="$line"; done; [ -z "$data" ] || "$0" "$1" down --data "$data" >/dev/null 2>&1`;

export interface Ended {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface Running {
  readonly child: ChildProcess;
  readonly ended: Promise<Ended>;
}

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

  /** The command leads a process group of its own. */
  start(words: readonly string[], environment: Record<string, string> = {}): Running {
    const enter = canMount ? ["nsenter", "--mount", "--target", String(this.#keeper.pid)] : [];
    const [command = "", ...args] = [...enter, ...words];
    const child = spawn(command, args, {
      env: { ...process.env, ...environment },
      stdio: ["ignore", "pipe", "pipe"],
      timeout: COMMAND_LIMIT_MS,
      detached: true,
    });
    const output = { stdout: "", stderr: "" };
    for (const stream of ["stdout", "stderr"] as const)
      child[stream].setEncoding("utf8").on("data", (text: string) => {
        output[stream] += text;
      });
    return { child, ended: once(child, "close").then(([code]) => ({ code, ...output })) };
  }

  redoubt(args: readonly string[], environment?: Record<string, string>): Running {
    return this.start([process.execPath, redoubtProgram, ...args], environment);
  }

  /** Runs a shell script with these variables and returns its output. Rejects if it fails. */
  async shell(script: string, variables: Record<string, string> = {}): Promise<string> {
    const { code, stdout, stderr } = await this.start(["/bin/sh", "-ec", script], variables).ended;
    if (code !== 0) throw new Error(`${script}: exit code ${code}: ${stderr}`);
    return stdout.trim();
  }

  async close(): Promise<void> {
    this.#keeper.stdin?.end();
    await once(this.#keeper, "close");
  }
}
