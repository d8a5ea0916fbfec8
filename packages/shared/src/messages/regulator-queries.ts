/** The manager's queries about the regulator's state, apart from reading a log's entries. Only `erase` changes anything. */
import type { RequestId } from "../ids.ts";
import type { ReviewDecision, ReviewEffects } from "./review.ts";
import type { InputPage, RuleCounts } from "./rules.ts";

export type PauseStatus = {
  /** The repair for which requests are paused. */
  readonly repair: number | null;
  /** Once no other request can still write: the slot up to which the masters have verified all writes. */
  readonly drainedAt: number | null;
};

export interface ErasedRequests {
  readonly requestIds: readonly RequestId[];
  /** All requests of these senders. */
  readonly principals: readonly string[];
}

export type RegulatorQuestion =
  /** What this decision would do. */
  | { readonly about: "effects"; readonly decision: ReviewDecision }
  /** The hit counts of the screening rules. */
  | { readonly about: "ruleCounts" }
  /** A page of a log's inputs, after this cursor; empty for the first page. */
  | { readonly about: "inputs"; readonly log: "L1" | "L2"; readonly after: string }
  /** Answered once the regulator has dropped what it keeps of these requests besides their replies. */
  | { readonly about: "erase"; readonly requests: ErasedRequests }
  /** The pause for a repair. */
  | { readonly about: "pause" };

/** It has the field that the question was about. */
export type RegulatorAnswer = {
  readonly effects?: ReviewEffects;
  readonly ruleCounts?: readonly RuleCounts[];
  readonly inputs?: InputPage;
  readonly pause?: PauseStatus;
};

/** Manager → regulator; answered with `regulatorAnswer`. */
export type RegulatorQuestionMessage = {
  readonly kind: "regulatorQuestion";
  readonly query: string;
  readonly question: RegulatorQuestion;
};
export type RegulatorAnswerMessage = RegulatorAnswer & { readonly kind: "regulatorAnswer"; readonly query: string };
