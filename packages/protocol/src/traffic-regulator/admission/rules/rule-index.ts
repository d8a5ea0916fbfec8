/** Finds the rules that may match a request, by walking once over the tree of their operands and looking the values up. */
import { Intervals, isObject, Substrings } from "../../learning/index.ts";
import { type Prefilter, type Operand, RULE_STEPS_MAX, type RuleScope } from "../../rule-language.ts";

/** A longer input is given to every rule, so that only the rules' own budget pays for it. */
const INPUT_LENGTH_MAX = 4_096;
const STEPS_MAX = RULE_STEPS_MAX / 10;
const STEPS_PER_VALUE = 3;

/**
 * The prefilters on one operand. Rules are known by their position. Most of a lookup's time goes to cache misses, so a node
 * has a copy of its step, and children are linked and not kept in an array.
 */
class OperandNode {
  readonly #kind: Operand["kind"] | undefined;
  readonly #name: string;
  readonly #isOptional: boolean;
  /** Such as `constructor`, which an object has even if its JSON did not. */
  readonly #isInherited: boolean;
  readonly #derive: ((scope: RuleScope, parent: unknown) => unknown) | undefined;
  #firstChild: OperandNode | undefined;
  #sibling: OperandNode | undefined;
  #values: Map<unknown, number[]> | undefined;
  #ranges: Intervals<number> | undefined;
  #texts: Substrings<number> | undefined;
  readonly #parent: OperandNode | undefined;
  /** The rules with a prefilter on this operand or on one below it. */
  readonly #rules: number[] = [];

  /** Without arguments, it is the root. */
  constructor(operand?: Operand, parent?: OperandNode) {
    this.#kind = operand?.kind;
    this.#name = operand?.kind === "field" ? operand.name : "";
    this.#isOptional = operand?.kind === "field" && operand.isOptional;
    this.#isInherited = this.#name in Object.prototype;
    this.#derive = operand?.kind === "derived" ? operand.derive : undefined;
    this.#parent = parent;
    if (!parent) return;
    this.#sibling = parent.#firstChild;
    parent.#firstChild = this;
  }

  add(prefilter: Prefilter, rule: number): void {
    for (let node: OperandNode | undefined = this; node; node = node.#parent)
      if (node.#rules.at(-1) !== rule) node.#rules.push(rule);
    if (prefilter.kind === "equals") {
      this.#values ??= new Map();
      this.#values.set(prefilter.value, [...(this.#values.get(prefilter.value) ?? []), rule]);
    } else if (prefilter.kind === "range") {
      this.#ranges ??= new Intervals();
      this.#ranges.add(prefilter.min, prefilter.max, rule);
    } else {
      this.#texts ??= new Substrings();
      this.#texts.add([prefilter.text], rule);
    }
  }

  /** Looks up one value of this operand, and what is below it. The result is incomplete if the steps run out. */
  find(scope: RuleScope, value: unknown, found: Set<number>): void {
    scope.steps -= STEPS_PER_VALUE;
    if (!this.#lookUp(value, found)) this.#addAll(scope, found);
    for (let child = this.#firstChild; child && scope.steps >= 0; child = child.#sibling)
      if (!child.#read(scope, value, found)) child.#addAll(scope, found);
  }

  /** False if the parent's value does not allow the step. */
  #read(scope: RuleScope, parent: unknown, found: Set<number>): boolean {
    scope.steps--;
    if (this.#kind === "items") {
      const items = Array.isArray(parent) ? parent : isObject(parent) && Object.keys(parent);
      if (items) for (let at = 0; at < items.length && scope.steps >= 0; at++) this.find(scope, items[at], found);
      return items !== false;
    }
    let value: unknown;
    if (this.#derive) value = this.#derive(scope, parent);
    else if (!isObject(parent)) return false;
    else if (!this.#isInherited || Object.hasOwn(parent, this.#name)) value = parent[this.#name];
    if (value === undefined) return this.#isOptional;
    this.find(scope, value, found);
    return true;
  }

  /** False if the value cannot be looked up. */
  #lookUp(value: unknown, found: Set<number>): boolean {
    const rules = this.#values?.get(value);
    if (rules) for (const rule of rules) found.add(rule);
    if (this.#ranges) {
      if (typeof value !== "number") return false;
      this.#ranges.find(value, found);
    }
    if (this.#texts) {
      if (typeof value !== "string") return false;
      this.#texts.find(value, found);
    }
    return true;
  }

  #addAll(scope: RuleScope, found: Set<number>): void {
    scope.steps -= this.#rules.length;
    for (const rule of this.#rules) found.add(rule);
  }
}

export class RuleIndex<Rule> {
  readonly rules: readonly Rule[];
  readonly #root = new OperandNode();
  /** Empty between requests. */
  readonly #found = new Set<number>();
  readonly #unfiltered: readonly Rule[];
  readonly #isUnfiltered: readonly boolean[];

  constructor(rules: readonly Rule[], prefiltersOf: (rule: Rule) => readonly Prefilter[] | undefined) {
    const nodes = new Map<string, OperandNode>();
    const nodeOf = (operand: Operand | undefined): OperandNode => {
      if (!operand) return this.#root;
      const node = nodes.get(operand.key) ?? new OperandNode(operand, nodeOf(operand.parent));
      nodes.set(operand.key, node);
      return node;
    };
    for (const [position, rule] of rules.entries())
      for (const prefilter of prefiltersOf(rule) ?? []) nodeOf(prefilter.operand).add(prefilter, position);
    this.rules = rules;
    this.#isUnfiltered = rules.map((rule) => prefiltersOf(rule) === undefined);
    this.#unfiltered = rules.filter((_, position) => this.#isUnfiltered[position]);
  }

  /** In their original order. Every other rule is false for this request. It takes nothing from the scope's budget. */
  candidates(scope: RuleScope): readonly Rule[] {
    if (scope.request.inputText.length > INPUT_LENGTH_MAX) return this.rules;
    const { steps } = scope;
    const found = this.#found;
    scope.steps = STEPS_MAX;
    this.#root.find(scope, undefined, found);
    const isComplete = scope.steps >= 0;
    scope.steps = steps;
    if (isComplete && found.size === 0) return this.#unfiltered;
    const rules = this.rules.filter(
      (_, position) => !isComplete || this.#isUnfiltered[position] || found.has(position),
    );
    found.clear();
    return rules;
  }
}
