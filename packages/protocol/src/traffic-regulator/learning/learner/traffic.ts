/** What verified requests of the attacked operation look like. The attacker's own requests are never taken as normal. */
import { type Condition, type FieldPath, isEndUser } from "@redoubt/shared";
import { isName, matchesClause, namesCaller, type ParsedRequest, valuesAt } from "../patterns/index.ts";

export interface VerifiedExample {
  readonly principal: string;
  readonly inputText: string;
  readonly isRefusal: boolean;
  /** The caller's roles, in any form that is equal for equal roles. */
  readonly roles?: string;
}

export interface Witness extends ParsedRequest {
  readonly isRefusal: boolean;
  readonly roles: string;
}

/** Callers that a weak signature can except by name. @limit Learning */
const EXCEPTED_CALLERS_MAX = 48;
/** So many callers with a single matching request are no sign that more will come. */
const OCCASIONAL_CALLERS = 3;
/** Share of a field's values that must name their sender for the field to count as the caller's own. */
const OWN_SHARE = 0.8;

export class Traffic {
  /** Requests of other callers. */
  readonly others: readonly Witness[];
  readonly #own: readonly Witness[];

  constructor(examples: readonly VerifiedExample[], attacker: string) {
    const all = examples.map(({ principal, inputText, isRefusal, roles = "" }) => ({
      principal,
      input: JSON.parse(inputText) as unknown,
      isRefusal,
      roles,
    }));
    this.others = all.filter(({ principal }) => principal !== attacker);
    this.#own = all.filter(({ principal, isRefusal }) => principal === attacker && !isRefusal);
  }

  /** Values from successful requests come first. */
  valuesAt(path: FieldPath): unknown[] {
    const sorted = this.others.toSorted((one, other) => Number(one.isRefusal) - Number(other.isRefusal));
    return sorted.flatMap(({ input }) => valuesAt(input, path).slice(0, 8));
  }

  has(path: FieldPath): boolean {
    return this.others.some(({ input }) => valuesAt(input, path).length > 0);
  }

  /** A single verified match disproves that everything that matches fails. */
  contradicts(clause: readonly Condition[]): boolean {
    return [...this.others, ...this.#own].some((request) => matchesClause(clause, request));
  }

  /** The share of other callers' requests that match. */
  shareOf(anyOf: readonly (readonly Condition[])[]): number {
    const matching = this.others.filter((request) => anyOf.some((clause) => matchesClause(clause, request)));
    return matching.length / Math.max(1, this.others.length);
  }

  /**
   * The callers whose requests match, unless more than `share` of future requests would be matches from further callers.
   * The callers that were seen only once estimate that share (Good–Turing).
   */
  regularCallersOf(clause: readonly Condition[], share: number): string[] | undefined {
    const inputs = new Map<string, Set<string>>();
    for (const { principal, input } of this.others.filter((request) => matchesClause(clause, request)))
      inputs.set(principal, (inputs.get(principal) ?? new Set<string>()).add(JSON.stringify(input)));
    const once = [...inputs.values()].filter(({ size }) => size === 1).length;
    const isClosed = once <= Math.max(OCCASIONAL_CALLERS, share * this.others.length);
    return isClosed && inputs.size <= EXCEPTED_CALLERS_MAX ? [...inputs.keys()].sort() : undefined;
  }

  /** If callers put their own name into this field: whether it is only a part of the value, and one such request. */
  ownField(
    path: FieldPath,
  ): { readonly isPart: boolean; readonly value: unknown; readonly principal: string } | undefined {
    const uses = this.others
      .filter(({ isRefusal }) => !isRefusal)
      .flatMap(({ principal, input }) =>
        valuesAt(input, path)
          .slice(0, 1)
          .filter(isName)
          .map((value) => ({ principal, value })),
      );
    for (const isPart of [false, true]) {
      const own = uses.filter(({ value, principal }) => namesCaller(value, principal, isPart));
      if (own[0] && own.length >= uses.length * OWN_SHARE) return { isPart, ...own[0] };
    }
    return undefined;
  }

  /** One successful request per caller: clients with a key before end users, and one of each set of roles first. */
  witnesses(): Witness[] {
    const byCaller = new Map(this.others.filter(({ isRefusal }) => !isRefusal).map((each) => [each.principal, each]));
    const all = [...byCaller.values()];
    const rank = (witness: Witness): number =>
      isEndUser(witness.principal) ? 2 : all.find(({ roles }) => roles === witness.roles) === witness ? 0 : 1;
    return all.toSorted((one, other) => rank(one) - rank(other));
  }
}
