/** The database of a separated server. Its node agent supervises the database, and names it in a file. */
import { existsSync, readFileSync, watch } from "node:fs";
import { dirname } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { tryOr } from "../adapters/try-or.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { inStep } from "../runtime/in-step.ts";

const START_POLL_MS = 25;
const CHANGE_POLL_MS = 1_000;

/** It polls too, because inotify can be used up or miss changes. Returns a function that stops. */
function watchFolder(folder: string, check: () => void): () => void {
  const watcher = tryOr(() => watch(folder, { persistent: false }, check).on("error", () => undefined), undefined);
  const stopPolling = inStep(check, CHANGE_POLL_MS);
  return () => {
    watcher?.close();
    stopPolling();
  };
}

export class GivenDatabase {
  readonly #file: string;
  readonly #onChange: (() => void) | undefined;
  #unwatch: (() => void) | undefined;

  /** @param onChange called when the database has gone down or has been restarted */
  constructor(givenFiles: string, onChange?: () => void) {
    this.#file = dataLayout(givenFiles).givenDatabase;
    this.#onChange = onChange;
  }

  /** Resolves when the database is first ready. */
  async start(): Promise<void> {
    while (!existsSync(this.#file)) await pause(START_POLL_MS);
    this.#unwatch?.();
    if (!this.#onChange) return;
    const read = (): string | undefined => tryOr(() => readFileSync(this.#file, "utf8"), undefined);
    let known = read();
    this.#unwatch = watchFolder(dirname(this.#file), () => {
      // A new agent writes the file again, although the database is the same.
      const current = read();
      if (current !== known) this.#onChange?.();
      known = current;
    });
  }

  url(): string {
    return (JSON.parse(readFileSync(this.#file, "utf8")) as { url: string }).url;
  }

  /** The database itself is the agent's to stop. */
  async stop(_options?: { leaveRunning: boolean }): Promise<void> {
    this.#unwatch?.();
  }
}
