/** Has the masters set marks and move the horizon as the policy demands (docs/internals/protocol.md §11). */
import { type HistorySize, planRetention, type RetentionPlan } from "@redoubt/protocol";
import { formatDuration, type RetentionMessage, type RetentionStatus, type TaskProgress } from "@redoubt/shared";
import { CopyHolds } from "./copy-holds.ts";
import type { Hold } from "./holds/types.ts";
import type { HistoryHold, RetentionHold, RetentionPolicy } from "./types.ts";

/** After this many unanswered rounds the masters' status is too old to act on. */
const UNANSWERED_MAX = 10;

export type HoldOfHistory = Pick<Hold, "reason" | "text" | "path"> & { readonly historyFrom: number };

export interface MoverParts {
  readonly windowMs: number;
  readonly sendToMasters: (message: RetentionMessage) => void;
  readonly sizes: () => readonly HistorySize[];
  /** The last time that the primary regulator reported. */
  readonly regulatorWall?: () => number | undefined;
  /** Oldest first. Rejects if they cannot be read. */
  readonly holds: () => Promise<readonly HoldOfHistory[]>;
  /** Running jobs that read the history from a slot on. */
  readonly jobs: () => readonly HistoryHold[];
  /** The replicas' long tasks. */
  readonly tasks: () => readonly TaskProgress[];
}

export class HorizonMover {
  status: RetentionStatus | undefined;
  movingTo: number | null = null;
  hold: RetentionHold | null = null;
  problem: string | null = null;
  readonly #parts: MoverParts;
  readonly #copies = new CopyHolds();
  #unanswered = 0;

  constructor(parts: MoverParts) {
    this.#parts = parts;
  }

  take(status: RetentionStatus): void {
    // A deposed primary may still answer.
    if ((status.horizon?.slot ?? 0) < (this.status?.horizon?.slot ?? 0)) return;
    this.status = status;
    this.#unanswered = 0;
  }

  /** One round. `policy` is read after the wait for the database, so that a change takes effect at once. */
  async step(policy: () => RetentionPolicy): Promise<void> {
    const isHeard = ++this.#unanswered <= UNANSWERED_MAX;
    const isDue = isHeard && this.#isDue(this.#plan(policy(), null));
    const evidence = isDue ? await this.#parts.holds().catch(() => "unknown" as const) : [];
    const holds = !isDue || evidence === "unknown" ? [] : this.#holds(evidence);
    const keepFrom = !isDue || evidence === "unknown" ? 0 : (holds[0]?.from ?? null);
    const { markAfter, horizon, heldBy } = isHeard ? this.#plan(policy(), keepFrom) : ({} as RetentionPlan);
    const { windowMs } = this.#parts;
    const regulatorWall = this.#parts.regulatorWall?.();
    this.movingTo = horizon ?? null;
    this.hold = !isDue || !heldBy ? null : heldBy === "evidence" ? (holds[0]?.hold ?? null) : windowHold(windowMs);
    if (!isHeard) this.problem = "The state masters do not answer.";
    else this.problem = evidence === "unknown" ? "The holds cannot be read, so nothing is dropped." : null;
    this.#parts.sendToMasters({
      kind: "retention",
      windowMs,
      ...(horizon !== undefined && regulatorWall !== undefined && { clock: Math.min(regulatorWall, Date.now()) }),
      ...(markAfter !== undefined && { markAfter }),
      ...(horizon !== undefined && { horizon }),
      ...(policy().archiveFolder !== null && { archives: true }),
    });
  }

  #isDue({ horizon, heldBy }: RetentionPlan): boolean {
    return horizon !== undefined || heldBy !== undefined;
  }

  #plan(policy: RetentionPolicy, keepFrom: number | null): RetentionPlan {
    const { status } = this;
    const { windowMs, sizes } = this.#parts;
    const clocks = { wall: Date.now(), regulatorWall: this.#parts.regulatorWall?.() };
    return status ? planRetention(policy, { status, ...clocks, windowMs, keepFrom, sizes: sizes() }) : {};
  }

  /** Oldest first. */
  #holds(evidence: readonly HoldOfHistory[]): { from: number; hold: RetentionHold }[] {
    const holds = evidence.map(({ historyFrom: from, reason, text, path }): { from: number; hold: RetentionHold } => ({
      from,
      hold: { reason, text, path },
    }));
    const copies = this.#copies.of(this.#parts.tasks(), this.status?.horizon?.slot ?? 0, performance.now());
    for (const { job, slot } of [...this.#parts.jobs(), ...copies]) {
      const mark = this.status?.marks.find((each) => each.slot >= slot);
      if (mark) holds.push({ from: mark.at, hold: { reason: "job", text: `${job} is reading it.`, path: null } });
    }
    return holds.sort((one, other) => one.from - other.from);
  }
}

const windowHold = (windowMs: number): RetentionHold => ({
  reason: "idempotency-window",
  text: `It is within the idempotency window, the last ${formatDuration(windowMs)}.`,
  path: null,
});
