/** The state that admission owns, and the parts of the regulator that it needs. */

import type { LifecycleContext } from "../lifecycle/index.ts";
import type { CompileExpression } from "../rule-language.ts";
import { AttackSpellings } from "./attack-spellings.ts";
import { InvalidRequestLimiter } from "./invalid-requests.ts";
import { RuleLane } from "./rules/rule-lane.ts";
import { RuleSet } from "./rules/rule-set.ts";
import { ClientDirectory } from "./screening.ts";
import { TurnedAway } from "./turned-away.ts";

export interface AdmissionState {
  readonly clients: ClientDirectory;
  readonly unqualified: InvalidRequestLimiter;
  readonly turnedAway: TurnedAway;
  readonly rules: RuleSet;
  readonly ruleLane: RuleLane;
  readonly spellings: AttackSpellings;
}

/** Admission starts requests, so it needs all that their lifecycle needs. */
export interface AdmissionContext extends LifecycleContext {
  readonly admission: AdmissionState;
}

export const createAdmissionState = (compile: CompileExpression | undefined): AdmissionState => ({
  clients: new ClientDirectory(),
  unqualified: new InvalidRequestLimiter(),
  turnedAway: new TurnedAway(),
  rules: new RuleSet(compile),
  ruleLane: new RuleLane(),
  spellings: new AttackSpellings(),
});
