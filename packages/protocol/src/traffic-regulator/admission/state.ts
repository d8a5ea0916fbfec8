/** The state that admission owns, and the parts of the regulator that it needs. */

import type { AttributionState } from "../attribution/index.ts";
import type { BaseContext } from "../context.ts";
import type { LifecycleEntry, LifecycleState } from "../lifecycle/index.ts";
import type { RequestLogs } from "../logs/index.ts";
import type { CompileExpression } from "../rule-language.ts";
import { AttackSpellings } from "./attack-spellings.ts";
import { InvalidRequestLimiter } from "./invalid-requests.ts";
import { LoadShedding } from "./load-shedding.ts";
import { RuleLane } from "./rules/rule-lane.ts";
import { RuleSet } from "./rules/rule-set.ts";
import { ClientDirectory } from "./screening.ts";

export interface AdmissionState {
  readonly entry: LifecycleEntry;
  readonly clients: ClientDirectory;
  readonly unqualified: InvalidRequestLimiter;
  readonly shedding: LoadShedding;
  readonly rules: RuleSet;
  readonly ruleLane: RuleLane;
  readonly spellings: AttackSpellings;
}

/** What this folder needs besides its own state. It cannot change leases, and starts requests only through `entry`. */
export interface AdmissionContext
  extends Pick<BaseContext, "step" | "records" | "traffic" | "dependencies" | "settings" | "application"> {
  readonly admission: AdmissionState;
  readonly logs: RequestLogs;
  readonly leases: { readonly servers: { hasFailedSince(since: number): boolean } };
  readonly attribution: Pick<AttributionState, "quarantine" | "harmlessCopies" | "inGoodStanding" | "lateness">;
  readonly lifecycle: Pick<LifecycleState, "quorum" | "quota">;
}

export const createAdmissionState = (
  entry: LifecycleEntry,
  compile: CompileExpression | undefined,
): AdmissionState => ({
  entry,
  clients: new ClientDirectory(),
  unqualified: new InvalidRequestLimiter(),
  shedding: new LoadShedding(),
  rules: new RuleSet(compile),
  ruleLane: new RuleLane(),
  spellings: new AttackSpellings(),
});
