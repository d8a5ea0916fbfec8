/**
 * Runs third-party programs for the lifetime of this process. Their output goes to a file, and is shown only if one
 * fails to become ready.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, mkdirSync, openSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";

const setpriv = "/usr/bin/setpriv";
const READY_WITHIN_MS = 60_000;
const END_WITHIN_MS = 10_000;
const SHOWN_LENGTH = 2_000;

export interface Program {
  readonly name: string;
  readonly command: string;
  readonly args: readonly string[];
  /** All that there is of it. */
  readonly environment?: Readonly<Record<string, string>>;
}

export class Programs {
  readonly #folder: string;
  readonly #running = new Map<string, ChildProcess>();

  /** @param folder that is made, for what the programs keep and say, and removed at the end */
  constructor(folder: string) {
    this.#folder = folder;
    mkdirSync(folder, { recursive: true });
  }

  start({ name, command, args, environment = {} }: Program): void {
    const log = openSync(this.#log(name), "a");
    const [program = "", ...all] = existsSync(setpriv)
      ? [setpriv, "--pdeathsig", "KILL", command, ...args]
      : [command, ...args];
    const child = spawn(program, all, {
      cwd: this.#folder,
      env: { ...environment },
      stdio: ["ignore", log, log],
    });
    child.on("error", () => undefined); // seen as one that never gets ready
    this.#running.set(name, child);
  }

  /** Asks again until an answer comes. */
  async ready<Answer>(what: string, ask: () => Promise<Answer>): Promise<Answer> {
    const end = performance.now() + READY_WITHIN_MS;
    for (;;) {
      try {
        return await ask();
      } catch (error) {
        const ended = [...this.#running].find(([, child]) => hasEnded(child));
        if (ended === undefined && performance.now() < end) await pause(50);
        else throw new Error(`${what} did not become ready: ${error}\n${this.#said(ended?.[0])}`);
      }
    }
  }

  async stop(): Promise<void> {
    const children = [...this.#running.values()];
    for (const child of children) child.kill("SIGTERM");
    const end = performance.now() + END_WITHIN_MS;
    while (!children.every(hasEnded)) {
      if (performance.now() > end) for (const child of children) child.kill("SIGKILL");
      await pause(20);
    }
    rmSync(this.#folder, { recursive: true, force: true });
  }

  #log(name: string): string {
    return join(this.#folder, `${name}.log`);
  }

  #said(name: string | undefined): string {
    const names = name === undefined ? [...this.#running.keys()] : [name];
    return names.map((each) => readFileSync(this.#log(each), "utf8").slice(-SHOWN_LENGTH)).join("\n");
  }
}

const hasEnded = ({ pid, exitCode, signalCode }: ChildProcess): boolean =>
  pid === undefined || exitCode !== null || signalCode !== null;
