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

/** A weak signature may send this share of verified requests to the suspect lane. */
const RARE_SHARE = 0.02;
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

  isRare(anyOf: readonly (readonly Condition[])[]): boolean {
    const matching = this.others.filter((request) => anyOf.some((clause) => matchesClause(clause, request)));
    return matching.length <= this.others.length * RARE_SHARE;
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
