/**
 * Computes the state that history would have led to without some of its changes (ADR 0048). It is a function of the changes
 * that it is given and of what its ports answer: it has no clock, and it stores and writes nothing.
 */
import {
  type ContractJson,
  CREDENTIAL,
  isAccountObject,
  isIndexObject,
  needsPin,
  type ObjectContract,
  operationOf,
  type RepairInput,
  passwordOf,
} from "@redoubt/application/internal";
import { GENESIS_OPERATION } from "@redoubt/protocol";
import {
  isAbsent,
  isoTime,
  isSystemPrincipal,
  REHASH_OPERATION,
  REPAIR_OPERATION,
  SCHEDULER_PRINCIPAL,
  failureIn,
} from "@redoubt/shared";
import { AdministrationError } from "../../../api/actor.ts";
import { findErased, repairNeeds } from "../../history/erased-values.ts";
import type { ChangeFacts, HistoryChange, HistoryCursor, HistoryPage } from "../../history/stream-types.ts";
import type { AffectedRequest } from "../types.ts";
import { type DeriveKey, EffectLedger, payloadsOf, type TrackedEffect } from "./effect-ledger.ts";
import { type Upgrade, upgradedForIndexes } from "./old-schemas.ts";
import { compareReplies, statusOf } from "./outcomes.ts";
import { ownWrites, Reexecutor, type Replay, type Version } from "./reexecution.ts";
import { type Difference, RepairedState, type Side, type ValuesAt, type Write } from "./repaired-state.ts";
import { BEFORE_HISTORY, type RepairedValue, Trail, type TrailStep } from "./trail.ts";

/** Requests that one repair may remove or re-execute. @limit Repair */
export const AFFECTED_MAX = 100_000;
/** Characters of the values before and after one repair, with the index pages that differ. @limit Repair */
const OVERLAY_MAX = 64 * 1024 * 1024;
/** Edges that are kept for one request. */
const EDGES_MAX = 8;
const REMOVED_FOR_GOOD = "selected; it will not run again, not even if a provider repeats its event";

/** A plan so far, as JSON. Planning can continue from it. */
export interface Plan {
  /** The application version that re-executes requests. */
  readonly version: string;
  readonly removed: readonly string[];
  /** Requests that are re-executed even if nothing that they read has changed. */
  readonly redone?: readonly string[];
  /** The same, for requests of the scheduler that were selected along with others. */
  readonly kept?: readonly string[];
  /** Of those, the ones that an earlier repair has redone, each with the version that it chose. */
  readonly redoneOn?: Readonly<Record<string, string>>;
  /** Refused requests that may succeed now: all, or those that an earlier repair has run. */
  readonly mayRun?: "all" | readonly string[];
  /** Earlier repairs. Their writes are skipped, and computed again from `removed`. */
  readonly earlier: readonly number[];
  /** Everything before this has been examined. */
  readonly cursor: HistoryCursor;
  readonly examined: number;
  readonly overlay: readonly (readonly [string, Difference])[];
  readonly requests: readonly AffectedRequest[];
  readonly effects: readonly TrackedEffect[];
  readonly trail?: readonly TrailStep[] | undefined;
}

/** What an earlier plan had computed at the point where this one begins. */
export interface Inherited extends Pick<Plan, "effects"> {
  readonly values: ReadonlyMap<string, RepairedValue>;
}

export interface PlannerPorts {
  readonly valuesAt: ValuesAt;
  readonly replay: Replay;
  readonly upgrade: Upgrade;
  /** The first of these objects whose value violates an invariant of that version by itself. */
  readonly violation: (
    version: Version,
    type: ObjectContract,
    stored: readonly (readonly [object: string, bytes: string])[],
  ) => Promise<{ readonly object: string; readonly name: string } | undefined>;
  /** Undefined if its bundle has been deleted. */
  readonly versionOf: (hash: string) => Version | undefined;
  readonly deriveKey: DeriveKey;
}

export type PlanStart = Omit<Plan, "examined" | "overlay" | "requests" | "effects" | "trail">;

export const emptyPlan = (start: PlanStart): Plan => ({
  ...start,
  examined: 0,
  overlay: [],
  requests: [],
  effects: [],
  trail: [],
});

/** False for the changes that the cluster makes for itself, which are neither removed nor re-executed. */
export const isOfApplication = ({ operation, principal }: Pick<ChangeFacts, "operation" | "principal">): boolean =>
  operation !== GENESIS_OPERATION && (principal === SCHEDULER_PRINCIPAL || !isSystemPrincipal(principal));

const indexesOf = ({ objects }: ContractJson, type: string): string =>
  JSON.stringify([objects[type]?.indexes, objects[type]?.unique, objects[type]?.partialUnique]);

/** Logging out everywhere also writes the credential, but changes only its fingerprint. */
const passwordIn = (credential: string | null): string =>
  passwordOf((JSON.parse(credential ?? "null") as { readonly verifier: string } | null)?.verifier ?? "");

export class Planner {
  readonly state: RepairedState;
  readonly effects: EffectLedger;
  readonly upgrade: Upgrade;
  readonly violation: PlannerPorts["violation"];
  cursor: HistoryCursor;
  examined: number;
  readonly #start: Omit<PlanStart, "cursor">;
  readonly #removed: ReadonlySet<string>;
  readonly #redone: ReadonlySet<string>;
  readonly #kept: ReadonlySet<string>;
  readonly #mayRun: "all" | ReadonlySet<string>;
  readonly #requests: AffectedRequest[];
  readonly #versionOf: PlannerPorts["versionOf"];
  readonly #deriveKey: DeriveKey;
  readonly #chosen: Version;
  readonly #reexecutor: Reexecutor;
  readonly #trail: Trail;
  /** Of the last request. */
  #serving = "";
  #lacksIndexes = false;

  constructor(plan: Plan, { valuesAt, replay, upgrade, violation, versionOf, deriveKey }: PlannerPorts) {
    const { version, removed, earlier, redone = [], kept = [], redoneOn = {}, mayRun = [] } = plan;
    const chosen = versionOf(version);
    if (!chosen)
      throw new AdministrationError("refused", "The plan's application version is gone. Plan the repair again.");
    this.#chosen = chosen;
    this.#versionOf = versionOf;
    this.#deriveKey = deriveKey;
    this.#start = { version, removed, earlier, redone, kept, redoneOn, mayRun };
    this.upgrade = upgrade;
    this.violation = violation;
    this.#redone = new Set(redone);
    this.#kept = new Set(kept);
    this.#trail = new Trail(plan.trail);
    this.#mayRun = mayRun === "all" ? mayRun : new Set(mayRun);
    this.#removed = new Set(removed);
    this.#requests = [...plan.requests];
    this.cursor = plan.cursor;
    this.examined = plan.examined;
    this.state = new RepairedState(valuesAt, plan.cursor, plan.overlay);
    this.effects = new EffectLedger(plan.effects);
    this.#reexecutor = new Reexecutor(replay, this.state);
  }

  get plan(): Plan {
    const { cursor, examined, state, effects } = this;
    const [requests, overlay, trail] = [[...this.#requests], [...state.overlay], this.#trail.steps?.slice()];
    return { ...this.#start, cursor, examined, overlay, requests, effects: effects.tracked, trail };
  }

  /** Call it before the first page. The index objects follow when the first change shows which version served then. */
  async inherit(values: Inherited["values"]): Promise<void> {
    const { state } = this;
    await state.evaluate("recorded", (read) => [...values.keys()].map(read));
    for (const [object, { repaired, by }] of values)
      state.replace({ writes: [] }, [{ object, value: repaired ?? "null" }], by);
    this.#trail.add(BEFORE_HISTORY, state.takeTouched(), state.overlay);
    this.#lacksIndexes = true;
  }

  /** Takes the page that begins at {@link cursor}. After an error, the planner must not be used again. */
  async take({ changes, cursor }: HistoryPage, signal?: AbortSignal): Promise<void> {
    for (const change of changes) {
      signal?.throwIfAborted();
      this.state.enter(change);
      if (this.#lacksIndexes) await this.#enterVersion(change);
      if (isOfApplication(change)) await this.#takeRequest(change);
      else await this.#takeInternal(change);
      this.#trail.add(change, this.state.takeTouched(), this.state.overlay);
      this.examined++;
      if (this.#requests.length > AFFECTED_MAX || this.state.size > OVERLAY_MAX)
        throw new AdministrationError(
          "refused",
          `The repair affects more than ${AFFECTED_MAX} requests or ${OVERLAY_MAX / 2 ** 20} MiB of values. Select fewer changes, or restore a backup.`,
        );
    }
    this.cursor = cursor;
  }

  async #takeRequest(change: HistoryChange): Promise<void> {
    if (change.applicationVersion !== this.#serving) await this.#enterVersion(change);
    const effect = this.effects.revert(change, this.#deriveKey);
    const isTouched = ({ object }: { readonly object: string }): boolean => this.state.overlay.has(object);
    const isChosen = [this.#removed, this.#redone, this.#kept].some((requests) => requests.has(change.requestId));
    const isAffected = (): boolean => change.reads.some(isTouched) || change.writes.some(isTouched);
    const erased = effect || isChosen || isAffected() ? findErased(change) : undefined;
    if (erased) throw repairNeeds(erased);
    if (effect || this.#removed.has(change.requestId)) {
      const selected = change.principal === SCHEDULER_PRINCIPAL ? REMOVED_FOR_GOOD : "selected";
      const description = effect ? "scheduled by a request that no longer emits this effect for that time" : selected;
      const dependsOn = effect
        ? [{ requestId: effect.requestId, object: `$effect/${effect.id}` }]
        : this.#edges(change, []);
      this.#affect(change, { outcome: "removed", description, dependsOn });
      return;
    }
    const settleCredentials = this.#keepCredentials(change);
    if (this.#redone.has(change.requestId) || this.#kept.has(change.requestId)) await this.#reexecute(change);
    else if (!isAffected() || this.#isPinnedRead(change)) this.state.pass(change);
    else if (!(await this.#stands(change))) await this.#reexecute(change);
    settleCredentials?.();
  }

  async #enterVersion(change: HistoryChange): Promise<void> {
    this.#serving = change.applicationVersion;
    const version = this.#recordedVersion(change);
    const values = [...this.state.overlay].map(([object, { repaired }]) => [object, repaired] as const);
    const upgraded = await upgradedForIndexes(this.upgrade, version, values);
    if (upgraded.size > 0 || this.#lacksIndexes) await this.#rebuildIndexes(version, upgraded);
    this.#lacksIndexes = false;
  }

  /**
   * A request that set a password proved its right with the password or code of its time, so it sees those as recorded.
   * Otherwise removing a thief's change would undo the owner's reset, and the stolen password would work again.
   * Call the result afterwards: if the request no longer sets its password, the repaired credentials apply after all.
   */
  #keepCredentials(change: HistoryChange): (() => void) | undefined {
    const { operation, reads, writes } = change;
    // It stores the same password under another hash, at any login.
    if (operation === REHASH_OPERATION) return undefined;
    const { state } = this;
    const written = writes.find(({ object }) => object.startsWith(`${CREDENTIAL}/`));
    // An erased change that is affected has stopped the plan already.
    if (
      !written ||
      findErased(change) ||
      isAbsent(written.before) ||
      passwordIn(written.before) === passwordIn(written.after)
    )
      return undefined;
    const difference = state.overlay.get(written.object);
    if (difference && isAbsent(difference.repaired)) return undefined;
    const differences = new Map(
      [...reads, ...writes]
        .filter(({ object }) => isAccountObject(object))
        .map(({ object }) => [object, state.overlay.get(object)]),
    );
    for (const object of differences.keys()) state.forget(object);
    return () => {
      if (state.overlay.get(written.object)?.repaired !== written.before) return;
      for (const [object, each] of differences)
        if (each) state.replace({ writes: [] }, [{ object, value: each.repaired ?? "null" }], each.by);
    };
  }

  /**
   * A change depends on the application's objects and on the results of its queries. If only index pages differ, it keeps its
   * writes, and the index writes are derived again.
   */
  async #stands(change: HistoryChange): Promise<boolean> {
    const { contract, data } = this.#recordedVersion(change);
    if (!operationOf(contract, change.operation)?.scoped) return false;
    const scopeOn = async (side: Side): Promise<string | undefined> => {
      const { result } = await this.state.evaluate(side, (read) => data.resolve(change, change.input, read));
      const objects = result.kind === "resolved" ? [...result.scope.access.keys()] : [];
      if (result.kind === "failed" || objects.some((object) => this.state.overlay.has(object))) return undefined;
      return JSON.stringify([objects, [...result.scope.results]]);
    };
    const recorded = await scopeOn("recorded");
    if (recorded === undefined || recorded !== (await scopeOn("repaired"))) return false;
    const own = ownWrites(change.writes);
    const { result } = await this.state.evaluate("repaired", (read) => data.deriveIndexWrites(own, read));
    if (result.kind === "derived") this.state.replace(change, [...own, ...result.writes]);
    return result.kind === "derived";
  }

  async #reexecute(change: HistoryChange): Promise<void> {
    const run = await this.#reexecutor.run(this.#versionFor(change), change);
    const dependsOn = this.#edges(change, run.scope);
    const failsAgain = run.kind === "conflict" && failureIn(change.reply) !== undefined;
    if (failsAgain || (this.#staysRefused(change) && (run.kind === "conflict" || statusOf(run.reply) === 200))) {
      const description = `stays refused${run.kind === "passed" ? ", although it would succeed now" : ""}`;
      this.#affect(change, { outcome: "same-reply", description, dependsOn }, { reply: change.reply, writes: [] });
    } else if (run.kind === "conflict") this.#affect(change, { outcome: "conflict", description: run.why, dependsOn });
    else {
      const { outcome, description } = compareReplies(change.reply, run.reply);
      const note = this.#kept.has(change.requestId) ? "kept, because no caller can send it again; " : "";
      this.#affect(change, { outcome, description: note + description, dependsOn }, run);
    }
  }

  /** A caller who was refused may have sent another request in its place. */
  #staysRefused({ requestId, principal, reply }: HistoryChange): boolean {
    const mayRun = this.#mayRun === "all" || this.#mayRun.has(requestId);
    return statusOf(reply) !== 200 && principal !== SCHEDULER_PRINCIPAL && !mayRun;
  }

  /** Without a result, the request has no effect in the repaired history. */
  #affect(
    change: HistoryChange,
    what: Pick<AffectedRequest, "outcome" | "description" | "dependsOn">,
    result?: { readonly reply: string; readonly writes: readonly Write[] },
  ): void {
    const { requestId, operation, principal, now, reply } = change;
    const status = { before: statusOf(reply), after: result ? statusOf(result.reply) : null };
    this.#requests.push({ requestId, operation, principal, at: isoTime(now), status, ...what });
    this.state.replace(change, result?.writes ?? [], requestId);
    this.effects.replaced(change, result?.writes ?? []);
  }

  #edges({ reads, writes }: HistoryChange, scope: readonly string[]): AffectedRequest["dependsOn"] {
    const named = [...scope, ...[...reads, ...writes].map(({ object }) => object)];
    const differing = named.filter((object) => this.state.overlay.get(object)?.by);
    const own = differing.filter((object) => !isIndexObject(object));
    // Only a count or a sum differs if a re-executed request has read no such object.
    const causes = own.length > 0 || scope.length === 0 ? own : differing;
    const edges = new Map(causes.map((object) => [this.state.overlay.get(object)?.by ?? "", object]));
    return [...edges].slice(0, EDGES_MAX).map(([requestId, object]) => ({ requestId, object }));
  }

  async #takeInternal(change: HistoryChange): Promise<void> {
    if (change.operation === REPAIR_OPERATION) {
      const erased = findErased(change);
      if (erased) throw repairNeeds(erased);
      const { repair } = JSON.parse(change.input) as RepairInput;
      if (!this.#start.earlier.includes(repair))
        throw new AdministrationError(
          "refused",
          `Repair ${repair} was written after this plan was made. Plan it again.`,
        );
      this.state.replace(change, [], "");
      const { read } = await this.state.evaluate("recorded", (each) => payloadsOf(change).map(each));
      this.effects.repaired(change, read);
      return;
    }
    const isOnRepaired = [...change.reads, ...change.writes].some(({ object }) => this.state.overlay.has(object));
    for (const { object } of change.writes) if (isIndexObject(object)) this.state.forget(object);
    this.state.pass(change);
    this.effects.attempted(change);
    if (isOnRepaired) await this.#rebuildIndexes(this.#recordedVersion(change));
  }

  /** An index was built from recorded values, so the repaired indexes are derived from the recorded ones again. */
  async #rebuildIndexes({ data }: Version, upgraded?: ReadonlyMap<string, string>): Promise<void> {
    const { state } = this;
    const objects = [...state.overlay].filter(([object]) => !isIndexObject(object));
    for (const object of [...state.overlay.keys()]) state.forget(object);
    // All objects are taken out first, so that they can exchange unique values.
    for (const isRemoval of [true, false])
      for (const [object, { repaired, by }] of objects) {
        const own = [{ object, value: isRemoval ? "null" : (upgraded?.get(object) ?? repaired ?? "null") }];
        const { result } = await state.evaluate("repaired", (read) => data.deriveIndexWrites(own, read));
        if (result.kind === "failed")
          throw new AdministrationError("refused", `The repaired state does not fit a later index: ${result.detail}.`);
        state.replace({ writes: [] }, [...own, ...result.writes], by);
      }
  }

  /** It is in the history only because a member was silent. It changed nothing, and only replicas can repeat its queries. */
  #isPinnedRead(change: HistoryChange): boolean {
    const { contract } = this.#recordedVersion(change);
    return needsPin(contract, operationOf(contract, change.operation));
  }

  #recordedVersion({ applicationVersion }: HistoryChange): Version {
    return this.#versionOf(applicationVersion) ?? this.#chosen;
  }

  /** The original version runs a request if the chosen one lacks its operation, or has indexes that did not exist then. */
  #versionFor(change: HistoryChange): Version {
    const recorded = this.#recordedVersion(change);
    const earlier = this.#start.redoneOn?.[change.requestId];
    const chosen = (earlier && this.#versionOf(earlier)) || this.#chosen;
    const { contract } = chosen;
    const operation = operationOf(contract, change.operation);
    const hasSameIndexes = (type: string): boolean => indexesOf(contract, type) === indexesOf(recorded.contract, type);
    const fits = operation && (!operation.scoped || Object.keys(recorded.contract.objects).every(hasSameIndexes));
    if (fits) return chosen;
    if (!this.#redone.has(change.requestId)) return recorded;
    // The requests that depend on it run on their own version, which must be able to read what it writes.
    const isStoredAlike = (type: string): boolean =>
      hasSameIndexes(type) && contract.objects[type]?.version === recorded.contract.objects[type]?.version;
    if (!operation?.access.every(({ object }) => isStoredAlike(object.split("/")[0] ?? "")))
      throw new AdministrationError(
        "refused",
        `Request ${change.requestId} cannot be redone on version ${contract.version}, which lacks its operation or has other indexes than its own version had. Choose another version.`,
      );
    return chosen;
  }
}
