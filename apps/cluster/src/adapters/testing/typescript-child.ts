/**
 * Child processes of tests that run one of our own TypeScript files from its source.
 */
import { type ChildProcess, type SpawnOptions, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";

/** Starts the file; by default stdout is a pipe and stderr is this process's. */
export function spawnTypescript(file: URL, rest: string[], options: SpawnOptions = {}): ChildProcess {
  const stdio = ["ignore", "pipe", "inherit"] as const;
  return spawn(process.execPath, [fileURLToPath(file), ...rest], { stdio: [...stdio], ...options });
}

/**
 * Calls `onLine` for each line of the child's stdout; resolves when the child has exited and all lines have been read.
 */
export function readLines(child: ChildProcess, onLine: (line: string) => void): Promise<void> {
  if (child.stdout === null) throw new Error("the child has no stdout to read");
  const lines = createInterface({ input: child.stdout });
  lines.on("line", onLine);
  const closed = new Promise((resolve) => lines.once("close", resolve));
  // A dying process closes its pipes first; only its exit shows that it has released everything.
  const ended = new Promise((resolve) => child.once("exit", resolve));
  return Promise.all([closed, ended]).then(() => undefined);
}
