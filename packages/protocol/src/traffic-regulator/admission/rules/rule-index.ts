/** Finds the rules that may match a request, by reading each operand once and looking its values up. */
import { Intervals, Substrings } from "../../learning/index.ts";
import { type Guard, type Operand, RULE_STEPS_MAX, type RuleScope } from "../../rule-language.ts";

/** A longer input is given to every rule, so that only the rules' own budget pays for it. */
const INPUT_LENGTH_MAX = 4_096;
const STEPS_MAX = RULE_STEPS_MAX / 10;
/** The two letters beyond ASCII that match an ASCII letter when case is ignored: long s and the Kelvin sign. */
const FOLDS_TO_ASCII = /[\u017f\u212a]/;

/** The guards on one operand. Rules are known by their position. */
class OperandTable {
  readonly #operand: Operand;
  readonly #all: number[] = [];
  #values: Map<unknown, number[]> | undefined;
  #ranges: Intervals<number> | undefined;
  #texts: Substrings<number> | undefined;

  constructor(operand: Operand) {
    this.#operand = operand;
  }

  add(guard: Guard, rule: number): void {
    if (this.#all.at(-1) !== rule) this.#all.push(rule);
    if (guard.kind === "equals") {
      this.#values ??= new Map();
      this.#values.set(guard.value, [...(this.#values.get(guard.value) ?? []), rule]);
    } else if (guard.kind === "range") {
      this.#ranges ??= new Intervals();
      this.#ranges.add(guard.min, guard.max, rule);
    } else {
      this.#texts ??= new Substrings();
      this.#texts.add([guard.text], rule);
    }
  }

  find(scope: RuleScope, found: Set<number>): void {
    const values = this.#operand.read(scope);
    if (values && this.#lookUp(values, found)) return;
    for (const rule of this.#all) found.add(rule);
  }

  /** False if a value cannot be looked up. */
  #lookUp(values: readonly unknown[], found: Set<number>): boolean {
    for (const value of values) {
      const rules = this.#values?.get(value);
      if (rules) for (const rule of rules) found.add(rule);
      if (this.#ranges) {
        if (typeof value !== "number") return false;
        this.#ranges.find(value, found);
      }
      if (this.#texts) {
        if (typeof value !== "string" || FOLDS_TO_ASCII.test(value)) return false;
        this.#texts.find(value, found);
      }
    }
    return true;
  }
}

export class RuleIndex<Rule> {
  readonly rules: readonly Rule[];
  readonly #tables: readonly OperandTable[];
  readonly #unguarded: readonly Rule[];
  readonly #isUnguarded: readonly boolean[];

  constructor(rules: readonly Rule[], guardsOf: (rule: Rule) => readonly Guard[] | undefined) {
    const tables = new Map<string, OperandTable>();
    for (const [position, rule] of rules.entries())
      for (const guard of guardsOf(rule) ?? []) {
        const table = tables.get(guard.operand.key) ?? new OperandTable(guard.operand);
        tables.set(guard.operand.key, table);
        table.add(guard, position);
      }
    this.rules = rules;
    this.#tables = [...tables.values()];
    this.#isUnguarded = rules.map((rule) => guardsOf(rule) === undefined);
    this.#unguarded = rules.filter((_, position) => this.#isUnguarded[position]);
  }

  /** In their original order. Every other rule is false for this request. It takes nothing from the scope's budget. */
  candidates(scope: RuleScope): readonly Rule[] {
    if (scope.request.inputText.length > INPUT_LENGTH_MAX) return this.rules;
    const { steps } = scope;
    const found = new Set<number>();
    scope.steps = STEPS_MAX;
    for (const table of this.#tables) table.find(scope, found);
    scope.steps = steps;
    if (found.size === 0) return this.#unguarded;
    return this.rules.filter((_, position) => this.#isUnguarded[position] || found.has(position));
  }
}
