/**
 * Copies login events into the audit log. The console writes them to the login database, which also holds its sessions,
 * so users can log in while the manager is down. They are audited later with their original time. Each entry names its
 * source event, so an event that was audited but not yet deleted is not audited twice.
 */
import type { LogInEvent, LogInEvents, LogInListener } from "@redoubt/database/auth";
import { WakeLoop } from "@redoubt/delivery";
import { roles } from "@redoubt/shared";
import { untilStep } from "../../../runtime/in-step.ts";
import type { AuditRecord } from "../../api/actor.ts";
import type { AuditLog } from "../audit/audit.ts";

const PERIOD_MS = 2_000;
/** How long to poll after a notification: refused logins become due only when their minute is over. */
const WATCHFUL_MS = 65_000;
/** The polling interval at other times, in case a notification was lost. */
const RESTING_MS = 60_000;
const AT_ONCE_MAX = 100;

export interface LogInAuditParts {
  /** Undefined until the login database is created. */
  readonly events: () => Pick<LogInEvents, "due" | "remove"> | undefined;
  readonly listen: (listener: LogInListener) => Promise<(() => Promise<void>) | undefined>;
  /** Resolves when this host has recorded the users' changes. The console confirms a change once its event is gone. */
  readonly recorded?: () => Promise<void>;
  readonly audit: Pick<AuditLog, "list"> & { append(record: AuditRecord): Promise<unknown> };
}

export class LogInAudit {
  readonly #parts: LogInAuditParts;
  readonly #loop = new WakeLoop(async () => {
    await this.#poll().catch(() => this.#schedulePoll());
    return untilStep(PERIOD_MS);
  });
  #endListening: (() => Promise<void>) | undefined;
  #activeAt = 0;
  #askedAt = 0;
  /** True while a previous manager or a failed attempt may already have recorded some of the events. */
  #isDoubtful = true;

  constructor(parts: LogInAuditParts) {
    this.#parts = parts;
  }

  /** Starts polling. While either database is down, events wait in the login database. */
  start(): void {
    this.#loop.wake();
  }

  close(): void {
    this.#loop.close();
    void this.#endListening?.().catch(() => undefined);
  }

  #onEvent(isAwaited: boolean): void {
    this.#schedulePoll();
    if (isAwaited) this.#loop.wake();
  }

  #schedulePoll(): void {
    this.#activeAt = performance.now();
  }

  async #poll(): Promise<void> {
    if (!this.#endListening) await this.#listen();
    const now = performance.now();
    if (now > this.#activeAt + WATCHFUL_MS && now < this.#askedAt + RESTING_MS) return;
    this.#askedAt = now;
    await this.take(new Date());
  }

  /** Subscribes to notifications. Without a subscription, the database is polled every period. */
  async #listen(): Promise<void> {
    this.#schedulePoll();
    const onEnd = (): void => {
      this.#endListening = undefined;
    };
    this.#endListening = await this.#parts
      .listen({ onEvent: (isAwaited = false) => this.#onEvent(isAwaited), onEnd })
      .catch(() => undefined);
  }

  async take(now: Date): Promise<void> {
    const events = this.#parts.events();
    if (events === undefined) return;
    const due = await events.due(now, AT_ONCE_MAX);
    if (due.some(({ person }) => person !== "")) await this.#parts.recorded?.();
    for (const event of due) {
      const isRecorded = this.#isDoubtful && (await this.#isRecorded(event));
      this.#isDoubtful = true;
      if (!isRecorded) await this.#parts.audit.append(recordOf(event));
      await events.remove(event.id);
      this.#isDoubtful = false;
      this.#schedulePoll();
    }
  }

  async #isRecorded({ id, at, action }: LogInEvent): Promise<boolean> {
    const { total } = await this.#parts.audit.list({ limit: 1, text: id, action, from: at.toISOString() });
    return total > 0;
  }
}

function recordOf({ id, at, person, role, action, address, browser, sentences }: LogInEvent): AuditRecord {
  const reason = Object.entries(sentences)
    .sort(([, one], [, other]) => other - one)
    .map(([sentence, count]) => (count === 1 ? sentence : `${sentence} (${count} times)`))
    .join("; ");
  return {
    actor: { name: person || "somebody", role: roles.find((each) => each === role) ?? "", via: "console" },
    at,
    action,
    subject: address,
    reason,
    outcome: action === "login.refuse" ? "refused" : "succeeded",
    detail: JSON.stringify({ event: id, browser }),
  };
}
