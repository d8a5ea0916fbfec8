/** Connects to each of the cluster's databases regularly, and reports those that refuse, hang or accept no writes. */
import { probePrimary } from "@redoubt/database";
import { messageOf } from "../../../archive/file-errors.ts";
import { withTimeout } from "../../../runtime/async/promises.ts";
import type { Finding, ResourceCheck } from "../health/finding.ts";
import type { DatabaseStatus } from "./types.ts";

const CHECK_MS = 8_000;
const RETRY_MS = 1_000;
const TIMEOUT_MS = 4_500;
/** A bundled database that crashes is back sooner than this. */
const DOWN_AFTER_MS = 8_000;
/** A database that has failed must answer promptly for this long, so that a slow one is a single incident. */
const STEADY_MS = 60_000;
const PROMPT_MS = 2_000;
const NO_ANSWER = `no answer within ${TIMEOUT_MS / 1_000} s`;

/** `recovering`: it answers, but has failed recently. */
export type DatabaseState = "up" | "recovering" | "down";

export interface WatchedDatabase {
  /** `manager`, `auth`, `master-1` and so on. */
  readonly name: string;
  /** Returns undefined until the database has been created. Absent for a database on another host. */
  readonly url?: () => string | undefined;
  readonly isStamped?: boolean;
  /** What its master reports about its own work on it. */
  readonly reported?: () => string | null;
  /** Its server has just started, so a database that has not answered yet is no failure. */
  readonly mayBeStarting: boolean;
  /** Why its owner's queries keep failing although it may answer, such as on a full disk. */
  readonly writeProblem?: string | undefined;
  /** Why it is not used although it answers: it is not this cluster's, or not current. */
  readonly refusal?: string | undefined;
}

interface Probed {
  nextAtMs: number;
  hasAnswered: boolean;
  failingSinceMs: number | undefined;
  /** Undefined until the state is known. */
  problem: string | null | undefined;
  /** When it will count as recovered; undefined if it does. */
  steadyAtMs: number | undefined;
}

const consequenceOf = (name: string): string =>
  name === "manager"
    ? "incidents and audit entries cannot be recorded, and administrative changes are refused"
    : name === "auth"
      ? "nobody can log in to the console"
      : "its master cannot store metadata";

const titleOf = (name: string): string =>
  name === "manager"
    ? "The manager's database"
    : name === "auth"
      ? "The login database"
      : `The database of state-${name}`;

export function findingOf(name: string, problem: string): Finding {
  const title = `${titleOf(name)} is ${problem === NO_ANSWER ? "slow or unavailable" : "unavailable"}`;
  const detail = `${problem}; ${consequenceOf(name)}`;
  const severity = name === "manager" ? "critical" : "warning";
  return { kind: "database-down", subject: name, level: "degraded", severity, title, detail };
}

export const refusalFinding = (name: string, refusal: string): Finding => ({
  kind: "database-refused",
  subject: name,
  level: "degraded",
  severity: "critical",
  title: `${titleOf(name)} is refused`,
  detail: refusal,
});

/**
 * What is wrong with the database; null if nothing is. A new connection each time: open ones outlive a changed password and a
 * connection limit.
 */
export async function probeDatabase(url: () => string | undefined, isStamped = false): Promise<string | null> {
  const probe = async (): Promise<string | null> => {
    const address = url();
    if (address === undefined) return "its folder is missing or incomplete";
    await probePrimary(address, { timeoutMs: TIMEOUT_MS, isStamped });
    return null;
  };
  const answer = probe().catch((error: unknown) => messageOf(error).slice(0, 200) || "no connection");
  return withTimeout(answer, TIMEOUT_MS, NO_ANSWER);
}

export class Databases implements ResourceCheck {
  readonly #list: () => readonly WatchedDatabase[];
  readonly #probe: typeof probeDatabase;
  readonly #probed = new Map<string, Probed>();

  constructor(list: () => readonly WatchedDatabase[], probe = probeDatabase) {
    this.#list = list;
    this.#probe = probe;
  }

  get status(): DatabaseStatus[] {
    return this.#list().flatMap(({ name, writeProblem, refusal }) => {
      const probed = this.#probed.get(name)?.problem;
      const problem = refusal ?? probed ?? writeProblem ?? probed;
      return problem === undefined ? [] : [{ name, problem }];
    });
  }

  get findings(): Finding[] {
    const refused = this.#list().flatMap(({ name, refusal }) => (refusal === undefined ? [] : name));
    return this.status.flatMap(({ name, problem }) =>
      problem === null ? [] : (refused.includes(name) ? refusalFinding : findingOf)(name, problem),
    );
  }

  /** These keep their incidents open, and no longer count against the cluster's health. */
  get recovering(): Finding[] {
    const names = [...this.#probed.keys()].filter((name) => this.stateOf(name) === "recovering");
    return names.map((name) => findingOf(name, "it has failed within the last minute"));
  }

  stateOf(name: string): DatabaseState {
    if (this.status.some((each) => each.name === name && each.problem !== null)) return "down";
    return this.#probed.get(name)?.steadyAtMs === undefined ? "up" : "recovering";
  }

  /** Does not wait for the probes, so that a database that hangs does not delay the others. */
  async poll(nowMs: number): Promise<void> {
    const databases = this.#list();
    for (const name of this.#probed.keys())
      if (!databases.some((each) => each.name === name)) this.#probed.delete(name);
    for (const database of databases) void this.#check(database, nowMs);
  }

  async #check(database: WatchedDatabase, nowMs: number): Promise<void> {
    const { name, url, isStamped, reported, mayBeStarting, writeProblem } = database;
    const probed = this.#probed.get(name) ?? {
      nextAtMs: 0,
      hasAnswered: false,
      failingSinceMs: undefined,
      problem: undefined,
      steadyAtMs: undefined,
    };
    this.#probed.set(name, probed);
    if ((probed.problem ?? writeProblem) !== undefined) probed.steadyAtMs = nowMs + STEADY_MS;
    else if (probed.steadyAtMs !== undefined && nowMs >= probed.steadyAtMs) probed.steadyAtMs = undefined;
    if (nowMs < probed.nextAtMs) return;
    probed.nextAtMs = Number.POSITIVE_INFINITY;
    const startedAt = performance.now();
    const problem = (url && (await this.#probe(url, isStamped))) ?? reported?.() ?? null;
    const endMs = nowMs + performance.now() - startedAt;
    const isWatched = probed.steadyAtMs !== undefined && url !== undefined;
    if (isWatched && (problem !== null || endMs - nowMs > PROMPT_MS)) probed.steadyAtMs = endMs + STEADY_MS;
    probed.nextAtMs = problem === null && !isWatched ? nowMs + CHECK_MS : nowMs + RETRY_MS;
    if (problem === null) {
      probed.hasAnswered = true;
      probed.failingSinceMs = undefined;
      probed.problem = null;
    } else if (probed.hasAnswered || !mayBeStarting) {
      // One failure is never enough: the manager itself may have been paused.
      if (probed.failingSinceMs !== undefined && endMs - probed.failingSinceMs >= DOWN_AFTER_MS)
        probed.problem = problem;
      if (probed.problem) probed.steadyAtMs = endMs + STEADY_MS;
      probed.failingSinceMs ??= nowMs;
    }
  }
}
