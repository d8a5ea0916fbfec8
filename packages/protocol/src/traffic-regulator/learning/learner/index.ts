/** The learner: a pure search that turns one attack into clauses, by asking an oracle about other inputs. */
export { WITNESSES_MIN } from "./confirm.ts";
export type { Clause } from "./findings.ts";
export { type Attack, type Lesson, learnFrom } from "./learner.ts";
export type { Answer, Probe } from "./oracle.ts";
export type { VerifiedExample } from "./traffic.ts";
