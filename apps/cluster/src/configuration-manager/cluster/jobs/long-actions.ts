/** Watches every job, deployment and task of a server, and reports one that stays blocked or makes no progress. */
import type { Finding } from "../../overview/health/finding.ts";
import { isAnyAdvancing } from "../../membership/server-tasks.ts";
import type { Wait } from "../../membership/waits.ts";
import type { LongAction } from "./types.ts";

/** Time that a long action may be blocked before it opens an incident. @limit Administration */
const ACTION_BLOCKED_MS = 30_000;
/** Time that a long action may make no progress before it opens an incident. @limit Administration */
const ACTION_IDLE_MS = 10 * 60_000;
/** A server in a crash loop is on its way up for part of the time. */
const UNBLOCKED_MS = 15_000;

export interface RunningAction extends Pick<LongAction, "kind" | "title" | "progress"> {
  /** Distinguishes the actions of one kind. */
  readonly name?: string | undefined;
  readonly wait: Wait;
  /** Replaces the time that it may make no progress. */
  readonly idleMs?: number | undefined;
}

export interface LongActionParts {
  readonly running: () => readonly RunningAction[];
  /** The node of a server, or a node itself. */
  readonly nodeOf: (name: string) => string | undefined;
}

interface Watched {
  progress: string;
  progressAtMs: number;
  blocked: { readonly sinceMs: number; readonly atMs: number } | undefined;
  finding: Finding | undefined;
}

const idOf = ({ kind, name }: RunningAction): string => (name === undefined ? kind : `${kind}:${name}`);

export class LongActions {
  readonly #parts: LongActionParts;
  #watched = new Map<string, Watched>();

  constructor(parts: LongActionParts) {
    this.#parts = parts;
  }

  list(): LongAction[] {
    return this.#parts.running().map((action) => {
      const { kind, title, wait, progress = [] } = action;
      const isStuck = this.#watched.get(idOf(action))?.finding !== undefined;
      return { kind, title, detail: wait.detail, isStuck, ...(progress.length > 0 && { progress }) };
    });
  }

  get findings(): Finding[] {
    return [...this.#watched.values()].flatMap(({ finding }) => finding ?? []);
  }

  /** To be called once a second. */
  poll(nowMs: number): void {
    this.#watched = new Map(this.#parts.running().map((action) => [idOf(action), this.#watch(action, nowMs)]));
  }

  #watch(action: RunningAction, nowMs: number): Watched {
    const { wait, idleMs = ACTION_IDLE_MS } = action;
    const before = this.#watched.get(idOf(action));
    const progress = wait.detail;
    const isExcused = wait.state === "queued" || isAnyAdvancing(action.progress ?? []);
    const progressAtMs = before?.progress === progress && !isExcused ? before.progressAtMs : nowMs;
    const recent = before?.blocked && nowMs - before.blocked.atMs < UNBLOCKED_MS ? before.blocked : undefined;
    if (wait.state === "blocked") {
      const blocked = { sinceMs: recent?.sinceMs ?? nowMs, atMs: nowMs };
      const isStuck = nowMs - blocked.sinceMs >= ACTION_BLOCKED_MS || before?.finding !== undefined;
      const problem = wait.subject === undefined ? "is stuck" : `is stuck on ${wait.subject}`;
      return { progress, progressAtMs, blocked, finding: isStuck ? this.#finding(action, problem) : undefined };
    }
    const isIdle = nowMs - progressAtMs >= idleMs;
    const idle = isIdle ? this.#finding(action, `has made no progress for ${idleMs / 60_000} minutes`) : undefined;
    return { progress, progressAtMs, blocked: recent, finding: idle ?? (recent && before?.finding) };
  }

  #finding(action: RunningAction, problem: string): Finding {
    const { kind, name, title, wait } = action;
    return {
      kind: "action-stuck",
      name: idOf(action),
      subject: wait.subject ?? name ?? kind,
      node: wait.subject && this.#parts.nodeOf(wait.subject),
      level: "warning",
      severity: "warning",
      title: `${title} ${problem}`,
      detail: wait.detail,
    };
  }
}
