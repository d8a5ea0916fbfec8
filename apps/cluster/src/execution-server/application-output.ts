/** Writes an application's `console` output and its errors to the execution server's log, as bounded and untrusted text. */
import { inert } from "@redoubt/shared";
import type { Logger } from "pino";
import { OutputBudget, type WorkerAttempt, type WorkerOutput } from "../workers/index.ts";

export class ApplicationOutput {
  readonly #log: Pick<Logger, "info" | "warn">;
  readonly #outputs = new OutputBudget();
  /** A separate budget, so that a handler that logs too much cannot hide errors. */
  readonly #errors = new OutputBudget();

  constructor(log: Pick<Logger, "info" | "warn">) {
    this.#log = log;
  }

  /** `number` keeps equal lines of one request apart: the log folds lines that repeat. */
  write({ operation, requestId, number, text }: WorkerOutput): void {
    const kept = this.#outputs.take(text);
    if (kept !== undefined) this.#log.info({ operation, requestId, number, text: inert(kept) }, "application output");
  }

  failed({ operation, requestId }: Pick<WorkerOutput, "operation" | "requestId">, detail: string): void {
    const kept = this.#errors.take(detail);
    if (kept !== undefined) this.#log.warn({ operation, requestId, text: inert(kept) }, "application error");
  }

  /** A dry run repeats a known attack, so its sandbox violations raise no incident. */
  violated({ operation, requestId, act, target }: WorkerAttempt): void {
    const kept = this.#errors.take(target);
    if (kept !== undefined)
      this.#log.warn({ operation, requestId, act, text: inert(kept) }, "sandbox violation in a dry run");
  }
}
