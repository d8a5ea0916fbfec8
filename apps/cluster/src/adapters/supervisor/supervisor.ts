/**
 * Starts processes that outlive their parent, and detects their exit.
 *
 * Servers must survive their node agent, so each has its own session (setsid) and inherits only a log file. Each is
 * recorded under DATA/run before it runs: it starts as a shell that waits for one line and then execs the program, so
 * an agent that dies in between leaves no orphan. A later agent adopts the recorded processes. A child's exit is
 * reported immediately; adopted processes, if any, are polled every 100 ms.
 *
 * The owner decides whether and where to restart a process.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdirSync, openSync } from "node:fs";
import { constants } from "node:os";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import { limitLog } from "../logging/log-files.ts";
import { clearEnclosure, type Enclosure } from "./enclosure.ts";
import { processFamily } from "./process-family.ts";
import { readProcessIdentity } from "./process-identity.ts";
import {
  checkProcessName,
  isAlive,
  listProcessRecords,
  type ProcessRecord,
  readProcessRecord,
  removeProcessRecord,
  writeProcessRecord,
} from "./process-record.ts";
import { sweepGroup } from "./signals.ts";

const ADOPTED_POLL_MS = 100;
/** Waits for one line on descriptor 3, closes it and execs the program; exits if the line never arrives. */
const GATE = 'read -r go <&3 && [ "$go" = go ] && exec "$@" 3<&-';
/** The first process of a PID namespace. The kernel would not deliver ordinary signals to a server in its place. */
const INIT = '"$@"; exit $?';

export interface EnclosureStart extends Omit<Enclosure, "init"> {
  /** Put before the command. It execs the command, unless `hasOwnPids` is set. */
  readonly wrapper: readonly string[];
  /** The wrapper stays outside, and starts the command as the first process of a PID namespace. */
  readonly hasOwnPids?: boolean;
}

export interface ProcessStart {
  /** Names the record and the log file; unique in the cluster. */
  readonly name: string;
  readonly command: string;
  readonly arguments: readonly string[];
  /** The complete environment; nothing is inherited. */
  readonly environment: Readonly<Record<string, string>>;
  readonly workingDirectory?: string;
  readonly enclosure?: EnclosureStart | undefined;
}

/** How a process exited. The exit status of an adopted process is unknown, because it is not our child. */
export interface ProcessEnd {
  readonly exitCode: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly adopted: boolean;
  /** A process or a file of its enclosure may have survived. */
  readonly hasRemains?: true;
}

export interface SupervisorOptions {
  /** DATA/run. */
  readonly runDirectory: string;
  /** DATA/logs. */
  readonly logDirectory: string;
  /** Called when a watched process exits for any reason, after its record has been removed. */
  readonly onEnd?: (record: ProcessRecord, end: ProcessEnd) => void;
}

/** In a PID namespace the gate is inside, and announces itself, because the pid to record is not the child's. */
function gated({ command, arguments: words, enclosure }: ProcessStart): string[] {
  const shell = (script: string): string[] => ["/bin/sh", "-c", script, "sh"];
  const { wrapper = [], hasOwnPids = false } = enclosure ?? {};
  const before = hasOwnPids
    ? [...wrapper, ...shell(INIT), ...shell(`echo >&3; ${GATE}`)]
    : [...shell(GATE), ...wrapper];
  return [...before, command, ...words];
}

/** A shell reports death by a signal as 128 plus the signal's number. */
function endBehindShell(end: ProcessEnd): ProcessEnd {
  const [signal] = Object.entries(constants.signals).find(([, number]) => number + 128 === end.exitCode) ?? [];
  return signal === undefined ? end : { ...end, exitCode: null, signal: signal as NodeJS.Signals };
}

export class ProcessSupervisor {
  readonly #options: SupervisorOptions;
  readonly #children = new Map<string, { readonly record: ProcessRecord; readonly child: ChildProcess }>();
  readonly #adopted = new Map<string, ProcessRecord>();
  #pollTimer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(options: SupervisorOptions) {
    this.#options = options;
    mkdirSync(options.runDirectory, { recursive: true });
    mkdirSync(options.logDirectory, { recursive: true });
  }

  /** The processes started or adopted here that are not known to have exited. */
  get watched(): readonly ProcessRecord[] {
    return [...[...this.#children.values()].map(({ record }) => record), ...this.#adopted.values()];
  }

  /**
   * Starts a process, records it, then lets it run. stdout and stderr go to DATA/logs/<name>.log. A command that cannot
   * be run exits with code 126 or 127 (see onEnd) and logs the reason. Rejects if a live process has the name, or with
   * the system error if spawning fails.
   */
  async start(start: ProcessStart): Promise<ProcessRecord> {
    const { runDirectory } = this.#options;
    const name = checkProcessName(start.name);
    const previous = readProcessRecord(runDirectory, name);
    if (previous !== undefined && isAlive(previous)) {
      throw new Error(`process ${name} is running already (pid ${previous.pid})`);
    }
    // It exited while nobody watched it.
    if (previous !== undefined) clearEnclosure(previous);
    const child = await this.#spawn(start);
    const gate = child.stdio[3] as Duplex;
    gate.on("error", () => undefined);
    try {
      if (start.enclosure?.hasOwnPids) await Promise.race([once(gate, "data"), once(gate, "close")]);
      const record = this.#watchChild(name, child, start.enclosure);
      gate.end("go\n", () => gate.destroy());
      child.unref();
      return record;
    } catch (error) {
      gate.destroy();
      throw error;
    }
  }

  /** Records the child while it still waits at the gate. */
  #watchChild(name: string, child: ChildProcess, enclosed: EnclosureStart | undefined): ProcessRecord {
    const { wrapper: _wrapper, hasOwnPids, ...enclosure } = enclosed ?? { wrapper: [] };
    // The record names the server itself, so that signals and measurements reach it and not its wrapper.
    const [, initPid = 0, pid = 0] = hasOwnPids ? processFamily(child.pid as number) : [0, 0, child.pid];
    const [init, identity] = [readProcessIdentity(initPid), readProcessIdentity(pid)];
    if (identity === undefined) throw new Error(`process ${name} (pid ${child.pid}) exited immediately`);
    const record: ProcessRecord = {
      ...identity,
      name,
      startedAt: new Date().toISOString(),
      ...(enclosed && { enclosure: { ...enclosure, ...(init && { init }) } }),
    };
    writeProcessRecord(this.#options.runDirectory, record);
    this.#children.set(name, { record, child });
    child.once("exit", (exitCode, signal) => {
      const end = { exitCode, signal, adopted: false };
      this.#endOfChild(name, child, hasOwnPids ? endBehindShell(end) : end);
    });
    return record;
  }

  async #spawn(start: ProcessStart): Promise<ChildProcess> {
    const log = await this.#openLog(start.name);
    try {
      const [command = "", ...words] = gated(start);
      const child = spawn(command, words, {
        detached: true,
        stdio: ["ignore", log, log, "pipe"],
        env: { ...start.environment },
        ...(start.workingDirectory === undefined ? {} : { cwd: start.workingDirectory }),
      });
      await new Promise<void>((resolve, reject) => {
        child.once("spawn", resolve);
        child.once("error", reject);
      });
      return child;
    } finally {
      closeSync(log);
    }
  }

  /** Opened in append mode, so that the file can be truncated without notifying the process. */
  async #openLog(name: string): Promise<number> {
    const path = this.#logPath(name);
    await limitLog(path);
    return openSync(path, "a", 0o640);
  }

  #logPath(name: string): string {
    return join(this.#options.logDirectory, `${name}.log`);
  }

  /** Rotates the oversized logs of the watched processes and of `others`. */
  async limitLogs(others: readonly string[] = []): Promise<void> {
    for (const name of [...this.watched.map((record) => record.name), ...others]) await limitLog(this.#logPath(name));
  }

  #endOfChild(name: string, child: ChildProcess, end: ProcessEnd): void {
    const known = this.#children.get(name);
    if (known?.child !== child) return;
    this.#children.delete(name);
    this.#report(known.record, end);
  }

  #report(record: ProcessRecord, end: ProcessEnd): void {
    if (this.#isClosed) return;
    sweepGroup(record);
    const isClear = clearEnclosure(record);
    removeProcessRecord(this.#options.runDirectory, record);
    this.#options.onEnd?.(record, isClear ? end : { ...end, hasRemains: true });
  }

  /** Starts watching a recorded process that another supervisor started. Undefined if it is unknown or dead. */
  adopt(name: string): ProcessRecord | undefined {
    const own = this.#children.get(name)?.record ?? this.#adopted.get(name);
    if (own !== undefined && isAlive(own)) return own;
    const record = readProcessRecord(this.#options.runDirectory, name);
    if (record === undefined) return undefined;
    if (!isAlive(record)) {
      // Nothing that it left may see the keys of its successor.
      clearEnclosure(record);
      return undefined;
    }
    this.#adopted.set(name, record);
    this.#armPoll();
    return record;
  }

  /** Adopts every living recorded process for which `isOurs` holds. */
  adoptAll(isOurs: (record: ProcessRecord) => boolean): ProcessRecord[] {
    const records = listProcessRecords(this.#options.runDirectory).filter(isOurs);
    return records.map(({ name }) => this.adopt(name)).filter((record) => record !== undefined);
  }

  #armPoll(): void {
    if (this.#pollTimer !== undefined || this.#adopted.size === 0 || this.#isClosed) return;
    this.#pollTimer = setTimeout(() => this.#poll(), ADOPTED_POLL_MS);
  }

  #poll(): void {
    this.#pollTimer = undefined;
    const ended = [...this.#adopted.values()].filter((record) => !isAlive(record));
    for (const { name } of ended) this.#adopted.delete(name);
    this.#armPoll();
    for (const record of ended) this.#report(record, { exitCode: null, signal: null, adopted: true });
  }

  /** Stops watching. The processes keep running and stay recorded. */
  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#pollTimer);
    for (const { child } of this.#children.values()) child.removeAllListeners("exit");
  }
}
