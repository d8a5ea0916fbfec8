/** The part of `redoubt app attack`'s report about mutants of guards, refusals and `change` functions. */
import type { AcceptanceMutantReport, MistakeHarm, PassedMistake } from "@redoubt/application/test";
import { print, printAdvice } from "../../output.ts";

const INPUT_LENGTH_MAX = 200;

export function inputText(input: unknown): string {
  const text = JSON.stringify(input);
  return text.length > INPUT_LENGTH_MAX ? `${text.slice(0, INPUT_LENGTH_MAX)}…` : text;
}

export const breachesIn = (mutants: readonly AcceptanceMutantReport[] | null): AcceptanceMutantReport[] =>
  (mutants ?? []).filter(({ passed }) => passed?.isBreach);

const statusOf = (reply: unknown): number => (reply as { readonly status: number }).status;

function resultText({ harm, fields, example: { owner, honestReply, forgedReply } }: PassedMistake): string {
  const [due, given] = [statusOf(honestReply), statusOf(forgedReply)];
  const named = fields.join(", ");
  const texts: Record<MistakeHarm, string> = {
    change: `changes what belongs to ${owner} (${named})`,
    read: `reads what belongs to ${owner} (${named})`,
    impersonation: `acts in the name of ${owner} (${named})`,
    value: due === given ? `gets a wrong ${named || "reply"}` : `succeeds instead of getting ${due}`,
    refusal: due === 200 ? `is refused with ${given}` : "gets another refusal",
  };
  return texts[harm];
}

/** Mutants of one line that do the same kind of harm share an example. */
function describeSurvivors(survivors: readonly AcceptanceMutantReport[]): void {
  const keyOf = ({ file, line, passed }: AcceptanceMutantReport): string => `${file}:${line} ${passed?.harm}`;
  for (const key of new Set(survivors.map(keyOf))) {
    const [first, ...others] = survivors.filter((each) => keyOf(each) === key);
    if (!first?.passed) continue;
    const { file, line, what, passed } = first;
    const input = inputText(passed.example.input);
    print(`    ${file}:${line} ${what}${others.length > 0 ? ` (and ${others.length} more on this line)` : ""}`);
    print(`      ${passed.operation}: ${passed.example.principal} ${resultText(passed)}, with ${input}`);
  }
}

export function describeMistakes(mutants: readonly AcceptanceMutantReport[]): void {
  if (mutants.length === 0) return;
  const harmless = mutants.filter(({ passed }) => passed && !passed.isBreach);
  const breaches = breachesIn(mutants);
  if (harmless.length > 0)
    print("planted mistakes that no second check would stop, and that give no access to others' data:");
  describeSurvivors(harmless);
  if (breaches.length > 0) {
    print("planted mistakes that would let a caller change or read what is not theirs, or act in another's name:");
    describeSurvivors(breaches);
    printAdvice("  add or tighten the policies of these types (see docs/develop/policies.md)");
  }
  const count = (fate: string): number => mutants.filter((mutant) => mutant.fate === fate).length;
  print(
    `${mutants.length} mutants of guards, refusals and changes: ${count("caught")} caught by a second check, ${count("survived")} survived (${breaches.length} with access to others' data), ${count("crashed")} crashed or timed out, ${count("equivalent")} showed no difference`,
  );
}
