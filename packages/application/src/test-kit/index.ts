/** `redoubt/test`: tests and attacks an application without a cluster. */
import { useClusterTimeZoneAndLocale } from "./cluster/env.ts";

export { arbitraryOf, type ArbitraryOptions } from "./cluster/arbitraries.ts";
export { type AttackOptions, attack } from "./attack/attack.ts";
export { attackFolder } from "./attack/folder.ts";
export type { Scenarios } from "./cases/scenarios.ts";
export type {
  AcceptanceMutantReport,
  AttackReport,
  MistakeHarm,
  PassedMistake,
  Defect,
  Survivor,
  Tally,
} from "./cases/types.ts";
export type { CallAnswer } from "./cluster/outbox.ts";
export { type RequestsOptions, type GeneratedRequest, inputsOf, requestsOf } from "./cluster/requests.ts";
export {
  type ApplicationFiles,
  type TrialRequest,
  type TrialOutcome,
  type Trial,
  TestKit,
} from "./cluster/test-kit.ts";

// An application may compute dates or create formatters while it is imported.
useClusterTimeZoneAndLocale();
