/** Runs the learner against a defect that is given as a function. */
import { canonicalJson } from "@redoubt/shared";
import { matchesClause } from "../patterns/index.ts";
import { type Answer, type Attack, learnFrom } from "./index.ts";

/** Parsed JSON, whose shape differs from case to case. */
export type Input = ReturnType<typeof JSON.parse>;
const CALLERS = ["ann", "bob", "cat", "dan"];

export interface Case {
  readonly usual: (caller: string, index: number) => Input;
  readonly attack: Input;
  readonly fails: (input: Input, caller: string) => boolean;
  readonly refuses?: (input: Input) => boolean;
  readonly required?: readonly string[];
  readonly facts?: Partial<Attack>;
  readonly seeded?: readonly Input[];
  readonly callers?: readonly string[];
}

/** Learns with an application that requires the usual fields, and returns what happens to an input. */
export function learn({ usual, attack, fails, refuses, seeded = [], callers = CALLERS, facts, ...rest }: Case) {
  const { required = Object.keys(usual("ann", 0)) } = rest;
  const requests = callers.flatMap((principal) =>
    [0, 1, 2, 3, 4, 5].map((index) => ({ principal, input: usual(principal, index) })),
  );
  const verified = [...seeded.map((input) => ({ principal: "accomplice", input })), ...requests];
  const steps = learnFrom({
    principal: "mallory",
    inputText: canonicalJson(attack),
    verified: verified.map(({ principal, input }) => ({
      principal,
      inputText: canonicalJson(input),
      isRefusal: false,
    })),
    declaredFields: required,
    storedFields: [],
    objectsOf: (text) => String(JSON.parse(text).account),
    ...facts,
  });
  let [next, probes] = [steps.next("unknown"), 0];
  for (; !next.done; probes++) {
    const input = JSON.parse(next.value.inputText);
    const isValid = required.every((key) => key in input);
    const run = (caller: string): Answer => (refuses?.(input) ? "refused" : fails(input, caller) ? "fails" : "passes");
    next = steps.next(isValid ? run(next.value.principal) : "invalid");
  }
  const lesson = next.value;
  const fateOf = (input: Input, principal = "trudy"): string => {
    if (lesson?.confirmed.some(({ clause }) => matchesClause(clause, { principal, input }))) return "rejected";
    return lesson?.suspected.some((clause) => matchesClause(clause, { principal, input })) ? "suspect" : "ordinary";
  };
  /** For each signature of the lesson, whether it matches. */
  const matchesOf = (input: Input): boolean[] =>
    [lesson?.confirmed.map(({ clause }) => clause) ?? [], lesson?.suspected ?? []]
      .filter((clauses) => clauses.length > 0)
      .map((clauses) => clauses.some((clause) => matchesClause(clause, { principal: "mallory", input })));
  return { lesson, fateOf, matchesOf, probes };
}
