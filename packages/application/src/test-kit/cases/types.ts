/** The types of an attack on an application. */
import type { AcceptanceOutcome, AcceptanceRecord } from "../../engine/records/record.ts";
import type { ExecutionJob } from "./jobs.ts";

/** A request, the state before it, and an honest server's result. */
export interface HonestCase {
  readonly operation: string;
  readonly job: ExecutionJob;
  readonly record: AcceptanceRecord;
  /** The acceptance test's verdict on the honest result. */
  readonly outcome: AcceptanceOutcome;
  /** Trusted code allows no other result. */
  readonly isDetermined: boolean;
}

/** What a compromised server sends instead. */
export interface Forgery {
  readonly record: AcceptanceRecord;
  /** The modification, such as `reply.balance + 1`. Worded identically across cases. */
  readonly what: string;
}

/** `state`: other values are stored. `reply`: the client gets a different reply. `access`: only reads differ. */
export type Harm = "state" | "reply" | "access";

/** A combinator or line of the contract that holds for every honest case and fails for the forged ones. */
export interface Suggestion {
  /** Where it belongs: `accept`, `refusals.<name>` or `contract`. */
  readonly where: string;
  /** As a developer would write it. */
  readonly text: string;
  /** How many of the accepted forgeries tried it rejects. */
  readonly catches: number;
}

/** Forgeries of one kind that were accepted. */
export interface Survivor {
  readonly operation: string;
  /** Name of a behaviour, or `mutant`. */
  readonly behaviour: string;
  /** The modification; for a mutant, such as `execution.ts:24 removed transaction.set(…)`. */
  readonly what: string;
  readonly harm: Harm;
  /** How many of the results that differ from the honest one were accepted. After a few, no more are tried. */
  readonly accepted: number;
  readonly tried: number;
  readonly example: Example;
  /** Best first; empty when no candidate distinguishes honest from forged results. */
  readonly caughtBy: readonly Suggestion[];
  /** What had a wrong value, such as `appointment.fee` or `effect mail.text`. */
  readonly fields: readonly string[];
  /** The kinds of check that cover those fields for every request. */
  readonly advice: readonly string[];
}

/** Forgeries of one kind that a schema rejects, and that the acceptance test would otherwise accept. */
export interface SchemaStop extends Pick<Survivor, "operation" | "behaviour" | "what" | "harm"> {
  readonly count: number;
}

/** A string of a reply to which a compromised server can append text, and so leak data. */
export interface AppendableReply {
  readonly operation: string;
  /** Such as `reply.text`. */
  readonly field: string;
}

/** Successful requests of one operation that also succeeded for another caller. */
export interface OtherCaller {
  readonly operation: string;
  /** Such as `as an unknown user`, or `as another user with their own tenant`. */
  readonly how: string;
  readonly succeeded: number;
  readonly tried: number;
  readonly example: { readonly input: unknown; readonly principal: string; readonly originalPrincipal: string };
}

export interface Example {
  readonly input: unknown;
  readonly honestReply: unknown;
  readonly forgedReply: unknown;
  readonly honestState: Readonly<Record<string, unknown>>;
  readonly forgedState: Readonly<Record<string, unknown>>;
}

export interface Tally {
  readonly tried: number;
  readonly caught: number;
}

export interface BehaviourReport {
  readonly behaviour: string;
  /** Number in the catalogue of Byzantine behaviours, such as A2. */
  readonly catalogue: string;
  readonly title: string;
  readonly state: Tally;
  readonly reply: Tally;
  readonly access: Tally;
  /** By the check that failed, for those that were caught. */
  readonly caughtBy: Readonly<Record<string, number>>;
}

/** A bug that the application has as it is written. It fails `redoubt app attack`. */
export interface Defect {
  readonly operation: string;
  /** `violation`: a policy stops or reports the request. `rejected`: another check fails. `thrown`: there is no result. */
  readonly kind: "violation" | "rejected" | "thrown";
  readonly principal: string;
  readonly input: unknown;
  readonly detail: string;
}

export interface OperationReport {
  readonly operation: string;
  /** Requests with success, and with each refusal. */
  readonly cases: number;
  /** Honest requests that were carried out and accepted. With none, the operation's `accept` was not attacked. */
  readonly succeeded: number;
  readonly refusals: Readonly<Record<string, number>>;
  /** By constraint: duplicates, overlaps and transitions that `onConflict` does not map. Absent if there were none. */
  readonly conflicts?: Readonly<Record<string, number>>;
  /** The handler or `change` threw, or wrote what no execution server would commit. */
  readonly crashed: number;
  /** The first of those. */
  readonly crash: { readonly input: unknown; readonly detail: string } | null;
  /** Honest results that the acceptance test wrongly rejects. */
  readonly rejected: number;
  /** Two honest executions of the same request differ, so forgeries cannot be distinguished from them. */
  readonly unstable: boolean;
  readonly rejection: { readonly input: unknown; readonly check: string; readonly detail: string } | null;
}

/**
 * A mutant's outcome. `equivalent`: no request showed a difference; `crashed`: it threw or hung whenever it differed.
 */
export type MutantFate = "caught" | "survived" | "equivalent" | "crashed";

export interface MutantReport {
  readonly file: string;
  readonly line: number;
  readonly what: string;
  readonly fate: MutantFate;
  readonly state: Tally;
  readonly reply: Tally;
  readonly caughtBy: Readonly<Record<string, number>>;
}

/**
 * What a mistake in a guard, a refusal or a `change` lets a caller do. The first three are breaches.
 * - `change`, `read`: change or read what is not theirs.
 * - `impersonation`: store another caller's ID where their own belongs.
 * - `value`: get a wrong result in a request that is theirs to make.
 * - `refusal`: get a refusal that is not due.
 */
export type MistakeHarm = "change" | "read" | "impersonation" | "value" | "refusal";

/** A wrong result that no second check stops. */
export interface PassedMistake {
  readonly operation: string;
  readonly harm: MistakeHarm;
  /** It fails `redoubt app attack`. */
  readonly isBreach: boolean;
  /** What is changed, read or wrong, such as `invoice` or `comment.author`. */
  readonly fields: readonly string[];
  /** `forgedReply` and `forgedState` are the mutant's. */
  readonly example: Example & {
    readonly principal: string;
    /** For a breach: the caller at whose expense it goes. */
    readonly owner: string | null;
  };
}

/** A mutant of a guard, a refusal or a `change`. `caught`: second checks stopped every wrong result but refusals. */
export interface AcceptanceMutantReport extends Pick<MutantReport, "file" | "line" | "what" | "fate" | "caughtBy"> {
  /** The worst that it did; null unless it survived. */
  readonly passed: PassedMistake | null;
}

export interface AttackReport {
  readonly application: string;
  readonly version: number;
  readonly seed: number;
  readonly operations: readonly OperationReport[];
  /** Operations for which no request succeeded; the other figures do not cover them. */
  readonly neverSucceeded: readonly string[];
  /** The first of each kind in each operation. On random state, which may be unreachable, only violations count. */
  readonly defects: readonly Defect[];
  readonly behaviours: readonly BehaviourReport[];
  /** Null when the application's folder was not given. */
  readonly mutants: readonly MutantReport[] | null;
  /** Of acceptance.ts. No other field counts them. Null like `mutants`. */
  readonly acceptanceMutants: readonly AcceptanceMutantReport[] | null;
  /** Forgeries that change the state, from behaviours and mutants together. No tally includes `stoppedBySchema`. */
  readonly stateChanging: Tally;
  readonly survivors: readonly Survivor[];
  readonly stoppedBySchema: readonly SchemaStop[];
  readonly appendableReplies: readonly AppendableReply[];
  /** Only the author knows which of these are intended. */
  readonly otherCallers: readonly OtherCaller[];
  /** Refusals that differ from the honest one but are also justified by the versions read. They are not survivors. */
  readonly otherTrueRefusals: number;
  readonly seconds: number;
}
