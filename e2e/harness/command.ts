/** Starts a program, and collects its output. */
import { type ChildProcess, spawn } from "node:child_process";

const COMMAND_LIMIT_MS = 240_000;
const DRAIN_MS = 200;
const OUTPUT_LENGTH_MAX = 16_000_000;
export const PATH = "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

export interface Ended {
  /** Null if a signal ended the program. */
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface Running {
  readonly child: ChildProcess;
  /** The output so far. */
  readonly output: Omit<Ended, "code">;
  readonly ended: Promise<Ended>;
  /** Signals the program, with its process group if it is detached. */
  signal(name: NodeJS.Signals): void;
}

export interface CommandOptions {
  /** Nothing is inherited from the test's environment. */
  readonly environment?: Readonly<NodeJS.ProcessEnv>;
  readonly cwd?: string;
  /** By default the program leads a process group of its own, which Ctrl-C does not reach. */
  readonly detached?: boolean;
  /** Standard input. */
  readonly input?: string;
  /** The program is killed after this time. 0 means never. */
  readonly limitMs?: number;
}

export function startCommand(words: readonly string[], options: CommandOptions = {}): Running {
  const { environment, cwd, detached = true, input = "", limitMs = COMMAND_LIMIT_MS } = options;
  const [command = "", ...args] = words;
  const child = spawn(command, args, { env: { PATH, ...environment }, cwd, detached });
  child.stdin.on("error", () => {}).end(input);
  const output = { stdout: "", stderr: "" };
  for (const stream of ["stdout", "stderr"] as const)
    child[stream].setEncoding("utf8").on("data", (text: string) => {
      if (output[stream].length < OUTPUT_LENGTH_MAX) output[stream] += text;
    });
  const signal = (name: NodeJS.Signals): void => {
    if (child.pid !== undefined && child.exitCode === null && child.signalCode === null)
      process.kill(detached ? -child.pid : child.pid, name);
  };
  const limit = limitMs > 0 ? setTimeout(() => signal("SIGKILL"), limitMs) : undefined;
  const ended = new Promise<Ended>((resolve, reject) => {
    child.once("error", reject);
    child.once("close", (code) => resolve({ code, ...output }));
    // A daemon that the program started may keep the pipes open.
    child.once("exit", (code) => setTimeout(() => setImmediate(() => resolve({ code, ...output })), DRAIN_MS));
  }).finally(() => clearTimeout(limit));
  return { child, output, ended, signal };
}

/** Returns the output without surrounding white space. Rejects if the program fails. */
export async function outputOf(what: string, { ended }: Running): Promise<string> {
  const { code, stdout, stderr } = await ended;
  if (code !== 0) throw new Error(`${what}: exit code ${code}: ${stderr.slice(-2000)}${stdout.slice(-2000)}`);
  return stdout.trim();
}
