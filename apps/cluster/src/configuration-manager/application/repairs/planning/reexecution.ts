/**
 * Re-executes one past request on the repaired state, as a dry run. The execution server is not trusted: only a result that
 * the testers have passed counts, and a failure only once other servers have repeated it.
 */
import { type ContractJson, isIndexObject, operationOf, type StoredData } from "@redoubt/application/internal";
import { type DryRunOutcome, isConflictReport, LIMITS, type ReplayRequestMessage } from "@redoubt/shared";
import { AdministrationError } from "../../../api/actor.ts";
import type { HistoryChange } from "../../history/stream-types.ts";
import type { Bytes, Read, RepairedState, Write } from "./repaired-state.ts";

export interface Version {
  readonly hash: string;
  readonly contract: ContractJson;
  readonly data: StoredData;
}

export type Replay = (request: Omit<ReplayRequestMessage, "kind" | "query">) => Promise<DryRunOutcome>;

export type Reexecution = { readonly scope: readonly string[] } & (
  | { readonly kind: "passed"; readonly reply: string; readonly writes: readonly Write[] }
  | { readonly kind: "conflict"; readonly why: string }
);

/** Runs of one request that must fail before it is a conflict. @limit Repair */
const FAILURES_MAX = 3;
/** Runs that may end without a verdict, or only show which index pages are missing. */
const RUNS_MAX = 12;

export const ownWrites = (writes: readonly { readonly object: string; readonly after: string }[]): Write[] =>
  writes.filter(({ object }) => !isIndexObject(object)).map(({ object, after }) => ({ object, value: after }));

/** Reads every object that the request may read. */
function readScope({ contract, data }: Version, change: HistoryChange, read: Read): void {
  const declared = data.declare(change.operation, JSON.parse(change.input), change);
  for (const { object, prefix } of declared.ok ? declared.value : []) if (!prefix) read(object);
  if (declared.ok && operationOf(contract, change.operation)?.scoped) data.resolve(change, change.input, read);
}

/** Names the check, never its detail, which may quote values. */
function failureOf(outcome: DryRunOutcome): string {
  if (outcome.kind === "failed") return `its result fails the check ${outcome.check}`;
  if (outcome.kind === "passed") return "its result is too large to be repaired";
  if (outcome.kind === "invalid") return `the application does not accept its ${outcome.why} any more`;
  if (outcome.kind === "inconclusive") return "its acceptance test does not finish";
  if (outcome.kind === "oversize" && isConflictReport(outcome.detail))
    return "it would store a duplicate or violate an invariant";
  if (outcome.kind === "oversize") return "it exceeds a limit";
  return outcome.kind === "threw"
    ? "its handler throws, or it violates a unique constraint"
    : "its handler crashes or hangs";
}

export class Reexecutor {
  readonly #replay: Replay;
  readonly #state: RepairedState;
  /** Servers that have failed a request which another server then completed. */
  readonly #unreliable = new Set<string>();

  constructor(replay: Replay, state: RepairedState) {
    this.#replay = replay;
    this.#state = state;
  }

  async run(version: Version, change: HistoryChange): Promise<Reexecution> {
    const { requestId, operation, input: inputText, principal, now, seed } = change;
    const given = new Map((await this.#state.evaluate("repaired", (read) => readScope(version, change, read))).read);
    const scope = [...given.keys()];
    // The new writes usually need the same index pages as the recorded ones.
    await this.#addIndexPages(version, ownWrites(change.writes), given);
    const failed: string[] = [];
    let failures = 0;
    let problem = "its handler writes other index pages each time";
    for (let runs = 0; runs < RUNS_MAX; runs++) {
      const state = [...given].map(([object, bytes]) => ({ object, bytes }));
      if (state.reduce((sum, { object, bytes }) => sum + Buffer.byteLength(object + bytes), 0) > LIMITS.scopeBytesMax)
        return { kind: "conflict", why: "it reads too much data", scope };
      const past = { now, seed, state, avoid: [...this.#unreliable, ...failed], isRetry: failed.length > 0 };
      const outcome = await this.#replay({
        requestId,
        operation,
        inputText,
        principal,
        applicationVersion: version.hash,
        past,
      });
      const result = "result" in outcome ? outcome.result : undefined;
      if (outcome.kind === "passed" && result?.omittedWrites === 0) {
        for (const server of failed) if (server !== outcome.server) this.#unreliable.add(server);
        const writes = result.writes.map(({ object, after }) => ({ object, value: after }));
        return { kind: "passed", reply: result.reply, writes, scope };
      }
      const lackedPages = result && (await this.#addIndexPages(version, ownWrites(result.writes), given));
      // A server that keeps asking for other pages is left out like one that fails.
      if (!lackedPages || runs > 0) failed.push(outcome.server);
      if (lackedPages) continue;
      if (outcome.kind === "inconclusive" && outcome.why !== "untestable") problem = outcome.detail;
      else if (++failures >= FAILURES_MAX) return { kind: "conflict", why: failureOf(outcome), scope };
    }
    throw new AdministrationError("unavailable", `Request ${requestId} could not be re-executed: ${problem}.`);
  }

  /** True if these writes need pages that were not given yet. */
  async #addIndexPages({ data }: Version, writes: readonly Write[], given: Map<string, Bytes>): Promise<boolean> {
    const own = writes.filter(({ object }) => given.has(object));
    const { read } = await this.#state.evaluate("repaired", (each) => data.deriveIndexWrites(own, each));
    const { size } = given;
    for (const [object, bytes] of read) given.set(object, bytes);
    return given.size > size;
  }
}
