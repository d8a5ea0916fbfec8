/** Pauses servers with SIGSTOP for a backup's snapshot. They resume at a deadline, whatever happens to the process that paused them. */
import { spawn } from "node:child_process";
import { isAlive, type ProcessRecord, signalProcess } from "../adapters/supervisor/index.ts";
import { isStopped } from "../adapters/supervisor/process-identity.ts";
import { RefusedError } from "../runtime/command-errors.ts";

/** Below the time after which a silent server is replaced. */
export const PAUSE_MS_MAX = 2_000;
export const PAUSE_ATTEMPTS_MAX = 5;
/** The servers resume after this time even if this process is killed. */
const GUARD_SECONDS = 4;

/** Starts a detached process that resumes the servers if this one does not. */
function guard(records: readonly ProcessRecord[]): () => void {
  const pids = records.map(({ pid }) => String(pid));
  const script = `sleep ${GUARD_SECONDS}; for pid in "$@"; do kill -CONT "$pid"; done`;
  const child = spawn("/bin/sh", ["-c", script, "guard", ...pids], { detached: true, stdio: "ignore" });
  child.once("error", () => undefined);
  if (child.pid === undefined) throw new RefusedError("/bin/sh cannot be started");
  return () => void child.kill("SIGKILL");
}

export class Pause {
  readonly #running: () => ProcessRecord[];
  readonly #records: readonly ProcessRecord[];
  /** A server that was frozen before, as an isolated one is, stays frozen. */
  readonly #paused: readonly ProcessRecord[];
  readonly #dismissGuard: () => void;
  readonly #startedAt: number;
  readonly #timer: NodeJS.Timeout;
  #isOver = false;

  /** @param running lists the live processes that must not write during the pause */
  constructor(running: () => ProcessRecord[]) {
    this.#running = running;
    this.#records = running();
    this.#paused = this.#records.filter(({ pid }) => !isStopped(pid));
    this.#dismissGuard = guard(this.#paused);
    this.#startedAt = performance.now();
    this.#timer = setTimeout(() => this.end(), PAUSE_MS_MAX);
    try {
      for (const record of this.#paused) signalProcess(record, "SIGSTOP");
    } catch (error) {
      this.end();
      throw error;
    }
  }

  get elapsedMs(): number {
    return performance.now() - this.#startedAt;
  }

  /** False after the deadline, and if a server has been started, resumed or killed since the pause began. */
  get isIntact(): boolean {
    if (this.#isOver || this.elapsedMs >= PAUSE_MS_MAX) return false;
    const now = this.#running();
    const isPaused = ({ pid }: ProcessRecord): boolean =>
      this.#records.some((each) => each.pid === pid) && isStopped(pid);
    return now.length === this.#records.length && now.every(isPaused);
  }

  /** Waits until the signals have taken effect. */
  async reached(): Promise<boolean> {
    while (!this.#isOver && !this.#records.every((record) => isStopped(record.pid) || !isAlive(record)))
      await new Promise((resume) => setImmediate(resume));
    return this.isIntact;
  }

  end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    clearTimeout(this.#timer);
    for (const record of this.#paused) signalProcess(record, "SIGCONT");
    this.#dismissGuard();
  }
}
