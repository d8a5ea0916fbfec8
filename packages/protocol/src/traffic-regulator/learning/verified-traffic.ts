/** Reads the verified traffic of an operation in short slices, so that requests are served in between. */
import type { LoggedInput, SignaturePattern } from "@redoubt/shared";
import { normalInputOf, probeInputOf } from "../input-forms.ts";
import type { VerifiedExample } from "./learner/index.ts";
import { matchesPattern } from "./patterns/index.ts";
import type { LearningContext } from "./state.ts";

const SLICE_CHARACTERS = 200_000;
/** What an input of another operation counts for in a slice. */
const SKIPPED_CHARACTERS = 20;
const RECENT_MAX = 600;
const RECENT_PER_CALLER_MAX = 100;
const RECENT_CHARACTERS_MAX = 256 * 1024;

type Sliced<Result> = Generator<undefined, Result, unknown>;

/** Visits the logged inputs of an operation, oldest first, until `isDone` returns true. */
function* scan(
  { logs: { inputs } }: LearningContext,
  operation: string,
  isDone: (input: LoggedInput) => boolean,
): Sliced<boolean> {
  const { end } = inputs;
  for (let position = 0; Math.max(position, inputs.first) < end; yield) {
    position = Math.max(position, inputs.first);
    let characters = 0;
    for (const input of inputs.from(position)) {
      position++;
      const isWanted = input.operation === operation;
      if (isWanted && isDone(input)) return true;
      characters += SKIPPED_CHARACTERS + (isWanted ? input.inputText.length : 0);
      if (characters > SLICE_CHARACTERS) break;
    }
  }
  return false;
}

const isRefusal = ({ logs }: LearningContext, { requestId }: LoggedInput): boolean =>
  (logs.verified(requestId)?.status ?? 0) >= 400;

/** The sample that no caller can flood, followed by recent requests: as handlers see them, with dummy secrets. */
export function* examplesOf(regulator: LearningContext, operation: string): Sliced<VerifiedExample[]> {
  const logged: LoggedInput[] = [];
  yield* scan(regulator, operation, (input) => logged.push(input) < 0);
  const recent: VerifiedExample[] = [];
  const counts = new Map<string, number>();
  let characters = 0;
  for (const input of logged.reverse()) {
    const { clientId: principal, inputText } = input;
    const count = counts.get(principal) ?? 0;
    if (count >= RECENT_PER_CALLER_MAX || characters + inputText.length > RECENT_CHARACTERS_MAX) continue;
    counts.set(principal, count + 1);
    characters += inputText.length;
    if (recent.push({ principal, inputText, isRefusal: isRefusal(regulator, input) }) >= RECENT_MAX) break;
  }
  const roles = new Map(regulator.wanted?.clients.map(({ id, roles: own }) => [id, own.toSorted().join()]));
  return [...regulator.learning.sample.of(operation), ...recent.reverse()].map((example) => ({
    ...example,
    inputText: probeInputOf(regulator.application, operation, example.inputText),
    roles: roles.get(example.principal) ?? "",
  }));
}

/** True if any logged request matches. The attacker's refused attempts do not count. */
export function* findVerifiedMatch(
  regulator: LearningContext,
  pattern: SignaturePattern,
  attacker: string,
): Sliced<boolean> {
  return yield* scan(regulator, pattern.operation, (logged) => {
    const { operation, clientId: principal } = logged;
    const inputText = normalInputOf(regulator.application, logged);
    const isMatch = matchesPattern(pattern, { operation, principal, input: JSON.parse(inputText) });
    return isMatch && !(principal === attacker && isRefusal(regulator, logged));
  });
}
