/** Gives a past change the reads that another version's access list calls for, from the state just before it. */
import {
  type ContractJson,
  declaredName,
  isIndexObject,
  normalizedInput,
  operationOf,
  type PastName,
  pastNames,
  StoredData,
} from "@redoubt/application/internal";
import { tryOr } from "../../../adapters/try-or.ts";
import { AdministrationError } from "../../api/actor.ts";
import { describeErased, findErased } from "./erased-values.ts";
import type { Judge, Judgement } from "./judge.ts";
import type { History, HistoryChange, HistoryValue } from "./stream-types.ts";

/** Changes of a page whose objects are looked up at the same time. */
const LANES = 8;
const ABOUT_READS: ReadonlySet<string> = new Set(["completeness", "missing-evidence", "access-template"]);
const ABSENT: HistoryValue = { number: 0, bytes: null };

export interface PastParts {
  /** Of the version that judges. */
  readonly contract: ContractJson;
  readonly contractOf: (hash: string) => ContractJson;
  readonly history: Pick<History, "valuesAt">;
}

const unjudged = (check: string, detail: string): Judgement => ({ kind: "unjudged", check, detail });

const needs = (erased: string): Judgement => unjudged("erased", `the test needs ${erased}`);

/** Most changes have read what the test needs, so each is first judged as it is. */
export class PastReadsJudge implements Judge {
  readonly #judge: Judge;
  readonly #parts: PastParts;
  readonly #data: StoredData;
  readonly #names = new Map<string, PastName>();
  /** The prefixes of this version's index objects map to themselves. */
  readonly #ownName: PastName;
  #isClosed = false;

  constructor(judge: Judge, parts: PastParts) {
    this.#judge = judge;
    this.#parts = parts;
    this.#data = new StoredData(parts.contract);
    this.#ownName = pastNames(parts.contract, parts.contract);
  }

  async judge(changes: readonly HistoryChange[]): Promise<Judgement[]> {
    const erased = changes.map(findErased);
    const judged = (await this.#judge.judge(changes.filter((_, at) => !erased[at]))).values();
    const judgements = erased.map((what) => (what ? needs(what) : (judged.next().value as Judgement)));
    const open = changes.entries();
    // An unreachable server would cost each further change a timeout.
    let failure: Judgement | undefined;
    const work = async (): Promise<void> => {
      for (const [at, change] of open) {
        if (this.#isClosed || erased[at] || !this.#needsReads(change, judgements[at] as Judgement)) continue;
        try {
          judgements[at] = failure ?? (await this.#judgeAgain(change));
        } catch (error) {
          judgements[at] = unjudged("missing-evidence", error instanceof Error ? error.message : String(error));
          if (error instanceof AdministrationError) failure = judgements[at];
        }
      }
    };
    await Promise.all(Array.from({ length: LANES }, work));
    return judgements;
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.#judge.close();
  }

  #needsReads(change: HistoryChange, judgement: Judgement): boolean {
    if (judgement.kind === "unjudged") return ABOUT_READS.has(judgement.check);
    // A version that is not deployed may have another index under a name that the change has read.
    const pastName = this.#namesOf(change);
    return change.reads.some(({ object }) => pastName(object) !== object && this.#ownName(object) === object);
  }

  #namesOf({ applicationVersion: hash }: HistoryChange): PastName {
    const { contract, contractOf } = this.#parts;
    const ofLostBundle: PastName = (object) => (isIndexObject(object) ? undefined : object);
    const names = this.#names.get(hash) ?? tryOr(() => pastNames(contract, contractOf(hash)), ofLostBundle);
    this.#names.set(hash, names);
    return names;
  }

  async #judgeAgain(change: HistoryChange): Promise<Judgement> {
    const pastName = this.#namesOf(change);
    const past = new Map<string, HistoryValue>(change.reads.map((read) => [read.object, read]));
    for (const { object, number, before } of change.writes) past.set(object, { number: number - 1, bytes: before });
    const known = (object: string): HistoryValue | undefined => {
      const name = pastName(object);
      return name === null ? ABSENT : past.get(name ?? "");
    };
    for (;;) {
      const needed = this.#readsOf(change, (object) => known(object)?.bytes);
      if (!Array.isArray(needed)) return needed;
      const missing = needed.filter((object) => !known(object));
      if (missing.length === 0) {
        const reads = needed.map((object) => ({ ...(known(object) as HistoryValue), object }));
        const writes = change.writes.filter(({ object }) => !isIndexObject(object));
        return (await this.#judge.judge([{ ...change, reads, writes }]))[0] as Judgement;
      }
      const unbuilt = missing.find((object) => pastName(object) === undefined);
      if (unbuilt !== undefined) {
        const index = declaredName(unbuilt.split("/")[1] ?? "");
        return unjudged("index", `${change.operation} needs ${index}, which was not stored in this form at that time`);
      }
      const names = missing.map((object) => pastName(object) as string);
      const found = await this.#parts.history.valuesAt(names, change.position);
      const [erased] = names.flatMap((name) => describeErased(name, found.get(name)?.bytes) ?? []);
      if (erased) return needs(erased);
      for (const name of names) past.set(name, found.get(name) ?? ABSENT);
    }
  }

  /** A policy also judges what an operation wrote that this version lacks, or that wrote what it should not have. */
  #readsOf(change: HistoryChange, read: (object: string) => string | null | undefined): string[] | Judgement {
    const written = change.writes.flatMap(({ object, before, after }) => [
      [object, before] as const,
      [object, after] as const,
    ]);
    const lookups = this.#data.lookupsOf(change.principal, written, read);
    const own = this.#accessOf(change, read);
    if (lookups.length === 0) return own;
    return [...new Set([...(Array.isArray(own) ? own : []), ...lookups])];
  }

  /** As far as `read` lets the access list be evaluated. */
  #accessOf(change: HistoryChange, read: (object: string) => string | null | undefined): string[] | Judgement {
    const { contract } = this.#parts;
    const { operation, input } = change;
    if (operationOf(contract, operation)?.scoped) {
      const resolved = this.#data.resolve(change, input, read);
      return resolved.kind === "failed" ? unjudged("access-template", resolved.detail) : [...resolved.scope.reads];
    }
    const declared = this.#data.declare(operation, normalizedInput(contract, operation, JSON.parse(input)), change);
    return declared.ok ? declared.value.map(({ object }) => object) : unjudged("access-template", declared.error);
  }
}
