/**
 * The shell's handle on one worker process. It starts the process in the sandbox, batches messages to it, parses its
 * messages, and enforces its memory and output limits. execution-pool.ts decides what a failure means.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { readFileSync, realpathSync } from "node:fs";
import type { Socket } from "node:net";
import { constants } from "node:os";
import { LIMITS } from "@redoubt/shared";
import type { LoadedApplication } from "../applications/load-application.ts";
import { APPLICATION_ENVIRONMENT } from "../env.ts";
import type { ControlGroup } from "./control-groups.ts";
import type { ShellFrame, WorkerFrame } from "./execution-frames.ts";
import { parseWorkerFrame } from "./execution-frames.ts";
import { causeIn } from "./probe/sandbox-probe.ts";
import { processCpuMs } from "./process-cpu.ts";
import type { Sandbox } from "./sandbox.ts";
import { codeCacheOf } from "./start/code-cache.ts";
import { StartPriority } from "./start/start-priority.ts";
import { CACHE_DESCRIPTOR, READ_CACHE } from "./start/worker-loader.ts";
import { EXECUTION_WATCH, EXECUTION_WORKER, WORKERS_FOLDER } from "./start/worker-programs.ts";

export interface ExecutionWorkerOptions {
  readonly application: LoadedApplication;
  readonly sandbox: Sandbox;
  readonly memoryMegabytes: number;
  /** Largest line a worker may send. */
  readonly outputBytesMax: number;
  readonly onFrame: (frame: WorkerFrame) => void;
  /** Called once, when the process has exited or was killed for exceeding a limit. */
  readonly onGone: (reason: "crash" | "oversize", detail: string, end?: ProcessEnd) => void;
}

/** How the process exited, if it did so on its own. */
export interface ProcessEnd {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface ExecutionWorker {
  /** The worker's own pid once it is ready; before that, its sandbox's. */
  readonly pid: number | undefined;
  /** CPU time of the process and all its threads so far; undefined if it has exited or this is unavailable. */
  cpuMs(): number | undefined;
  /** Shortens the time in which the worker starts only as fast as spare CPU time allows. */
  needed(isForDryRun: boolean): void;
  send(frame: ShellFrame): void;
  /** Kills the process without calling `onGone`. Resolves when it has exited. */
  end(): Promise<void>;
}

/** For the frames of the worker. Those of the shell go to its standard input. */
const SHELL_DESCRIPTOR = 3;
const FILTER_DESCRIPTOR = 5;
/** Allowance for the field names and quotes that a line holds besides the limited output. */
const LINE_OVERHEAD_BYTES = 4096;
/** How long to wait for a worker's exit event after its socket closes. */
const EXIT_TIMEOUT_MS = 200;
/** How long to wait for a worker to exit after its sandbox has exited. */
const CLOSE_TIMEOUT_MS = 2_000;
/** How much of the error output of a starting worker is searched for the cause of its failure. */
const ERROR_OUTPUT_LENGTH_MAX = 8_192;

interface SandboxedProcess {
  readonly child: ChildProcess;
  readonly group: ControlGroup | undefined;
  readonly priority: StartPriority;
}

function spawnSandboxed(options: ExecutionWorkerOptions): SandboxedProcess {
  const directory = realpathSync(options.application.directory);
  const { contractFile = "contract.json" } = options.application;
  const script = {
    folders: [directory, WORKERS_FOLDER],
    script: `${WORKERS_FOLDER}/${EXECUTION_WORKER}`,
    preload: `${WORKERS_FOLDER}/${EXECUTION_WATCH}`,
    threads: true,
    arguments: [directory, contractFile, String(options.outputBytesMax), String(LIMITS.versionsPerChangeMax)],
    memoryMegabytes: options.memoryMegabytes,
  };
  const cache = codeCacheOf(options.application, options.sandbox, script);
  const given = cache ? { ...script, script: script.preload, arguments: [...script.arguments, READ_CACHE] } : script;
  const {
    command,
    arguments: words,
    input,
  } = options.sandbox.command({ ...given, filterDescriptor: FILTER_DESCRIPTOR });
  const child = spawn(command, words, {
    cwd: directory,
    env: APPLICATION_ENVIRONMENT,
    stdio: ["pipe", "ignore", "pipe", "pipe", cache ? "pipe" : "ignore", input ? "pipe" : "ignore"],
    detached: true,
  });
  const group = options.sandbox.group(options.memoryMegabytes);
  hold(group, child.pid);
  const priority = new StartPriority(child.pid, group);
  child.once("exit", () => priority.exited());
  // A process that failed to start reads nothing; its exit is reported separately.
  child.stdin?.on("error", () => {});
  if (input) (child.stdio.at(FILTER_DESCRIPTOR) as Socket).on("error", () => {}).end(input);
  if (cache) (child.stdio[CACHE_DESCRIPTOR] as Socket).on("error", () => {}).end(cache);
  return { child, group, priority };
}

export function startExecutionWorker(options: ExecutionWorkerOptions): ExecutionWorker {
  const { child, group, priority } = spawnSandboxed(options);
  const socket = child.stdio[SHELL_DESCRIPTOR] as Socket;
  let live = true;
  let ownPid: number | undefined;
  let isReady = false;
  let outgoing: string[] = [];
  const startError = watchErrorOutput(child, () => !isReady);

  const flush = (): void => {
    if (live && outgoing.length > 0) child.stdin?.write(`${outgoing.join("\n")}\n`);
    outgoing = [];
  };

  const gone = (reason: "crash" | "oversize", detail: string, end?: ProcessEnd): void => {
    if (!live) return;
    live = false;
    endInnermost(child);
    options.onGone(reason, detail, end);
  };
  const exited = new Promise<void>((resolve) => {
    child.once("error", (error) => {
      gone("crash", `the worker process did not start: ${error.message}`);
      socket.destroy();
      resolve();
    });
    child.once("exit", (code, signal) => {
      const end = endOf(code, signal);
      gone(
        "crash",
        `the worker process exited with ${end.signal ? `signal ${end.signal}` : `code ${code}`}${startError()}`,
        end,
      );
      resolve();
    });
  });
  // The socket closes once no process holds its other end.
  const closed = new Promise<void>((resolve) => socket.once("close", () => resolve()));
  void Promise.all([exited, closed]).then(() => group?.remove());
  void exited.then(() => setTimeout(() => socket.destroy(), CLOSE_TIMEOUT_MS).unref());

  const lines = lineReader(options.outputBytesMax + LINE_OVERHEAD_BYTES);
  socket.setEncoding("utf8");
  // Either the worker has exited and its exit event follows shortly, or it only closed its socket and is killed.
  socket.on("error", () => setTimeout(() => gone("crash", "the worker process closed its socket"), EXIT_TIMEOUT_MS));
  socket.on("data", (chunk: string) => {
    if (!live) return;
    const read = lines(chunk);
    if (!read) return gone("oversize", `a message of more than ${options.outputBytesMax} bytes`);
    for (const line of read) {
      if (!live) return;
      const frame = parseWorkerFrame(line);
      if (!frame) return gone("crash", "the worker process sent an invalid message");
      // The worker is running now, so all processes of its sandbox exist.
      if (frame.kind === "ready" && child.pid !== undefined) {
        ownPid = innermost(child.pid);
        hold(group, ownPid);
        priority.restore();
      }
      options.onFrame(frame);
      if (frame.kind === "ready") {
        isReady = true;
        flush();
      }
    }
  });

  return {
    get pid() {
      return ownPid ?? child.pid;
    },
    cpuMs: () => group?.cpuMs() ?? processCpuMs(ownPid ?? child.pid),
    needed: (isForDryRun) => priority.needed(isForDryRun),
    send(frame) {
      if (!live) return;
      // Work waits until the worker is ready. A handler that spins would hold back that frame, and so escape its limits.
      if (isReady && outgoing.length === 0) setImmediate(flush);
      outgoing.push(JSON.stringify(frame));
    },
    end() {
      live = false;
      priority.restore();
      endInnermost(child);
      return Promise.all([exited, closed]).then(() => undefined);
    },
  };
}

/** Returns a function that gives the cause of a failed start, as the end of a sentence. Later output is dropped. */
function watchErrorOutput(child: ChildProcess, isStarting: () => boolean): () => string {
  let output = "";
  child.stderr?.on("error", () => {});
  child.stderr?.on("data", (chunk: Buffer) => {
    if (isStarting() && output.length < ERROR_OUTPUT_LENGTH_MAX) output += String(chunk);
  });
  return () => (isStarting() && output.trim() !== "" ? `: ${causeIn(output)}` : "");
}

/** bubblewrap exits with its child's code. Like a shell, it reports death by a signal as 128 plus the signal. */
function endOf(code: number | null, signal: NodeJS.Signals | null): ProcessEnd {
  if (signal !== null || code === null || code <= 128) return { code, signal };
  const named = Object.entries(constants.signals).find(([, number]) => number === code - 128);
  return named ? { code: null, signal: named[0] as NodeJS.Signals } : { code, signal };
}

/** The worker may have been forked before its sandbox was moved into the cgroup, so it is moved again when ready. */
function hold(group: ControlGroup | undefined, pid: number | undefined): void {
  try {
    if (pid !== undefined) group?.add(pid);
  } catch {
    // The process has exited, or the cgroup was removed.
  }
}

/**
 * Kills the worker first, so that its sandbox reaps it and exits. The reverse order would orphan the worker. Anything
 * that does not exit promptly is killed from outside.
 */
function endInnermost(child: ChildProcess): void {
  if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return;
  const pid = innermost(child.pid);
  try {
    process.kill(pid, "SIGKILL");
  } catch {
    // It has already exited.
  }
  if (pid === child.pid) return;
  const timer = setTimeout(() => child.kill("SIGKILL"), CLOSE_TIMEOUT_MS);
  child.once("exit", () => clearTimeout(timer));
}

/** The last process in a chain of only children, which the sandbox waits for. Falls back to the first if unknown. */
function innermost(pid: number): number {
  for (let current = pid; ;) {
    const children = childrenOf(current);
    const [only] = children;
    if (only === undefined || children.length > 1) return current;
    current = only;
  }
}

function childrenOf(pid: number): number[] {
  try {
    const text = readFileSync(`/proc/${pid}/task/${pid}/children`, "latin1").trim();
    return text === "" ? [] : text.split(" ").map(Number);
  } catch {
    return [];
  }
}

/** Splits chunks into lines; undefined once a line is longer than allowed. */
function lineReader(lengthMax: number): (chunk: string) => readonly string[] | undefined {
  let rest: string[] = [];
  let restLength = 0;
  return (chunk) => {
    const parts = chunk.split("\n");
    const last = parts.pop() ?? "";
    if (parts.length > 0) {
      parts[0] = rest.join("") + parts[0];
      rest = [];
      restLength = 0;
    }
    rest.push(last);
    restLength += last.length;
    return restLength > lengthMax || parts.some((line) => line.length > lengthMax) ? undefined : parts;
  };
}
