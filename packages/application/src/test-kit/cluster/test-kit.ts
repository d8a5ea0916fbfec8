/**
 * Runs an application in memory for its unit tests: an operation executes, its acceptance test and all built-in checks
 * judge the change, and only an accepted change takes effect. There is no cluster, sandbox or concurrency.
 */
import { canonicalJson, excessOf, type Mismatch, parseStored, splitMismatch } from "@redoubt/shared";
import { conflictIn } from "../../authoring/conflict-errors.ts";
import type { ContractDefinition } from "../../authoring/define-contract.ts";
import type { Effect } from "../../authoring/effect-types.ts";
import { runAcceptance } from "../../engine/acceptance/run-acceptance.ts";
import { conflictRefusal } from "../../engine/constraints/refusal-problem.ts";
import { runOperation } from "../../engine/execution/run-operation.ts";
import { ConfidentialIndex } from "../../engine/privacy/confidential-index.ts";
import type { AcceptanceApplication } from "../../engine/records/application.ts";
import type { AcceptanceOutcome, AcceptanceRecord } from "../../engine/records/record.ts";
import { effectsIn } from "../../engine/records/recorded-effects.ts";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import { derivedId, factsOfTicket, newIdOf } from "../../model/names/request-facts.ts";
import { type ClientReply, claimOf, clientReplyOf, sealForTrial, withTestCode } from "./accounts.ts";
import { admissionProblem, defaultPrincipal } from "./admission.ts";
import { useClusterTimeZoneAndLocale } from "./env.ts";
import { mustCompile, mustPrepare } from "./must-compile.ts";
import { answerCall, type CallAnswer, outboxOf, receiveWebhook, runScheduled } from "./outbox.ts";
import { indexWritesOf, inputAsExecuted, recordOfResult, sha256, storedBytes } from "./stored-state.ts";

/** The default exports of the application's three files. */
export interface ApplicationFiles {
  readonly contract: ContractDefinition;
  /** Not needed if every operation that writes has a `change`. */
  readonly execution?: unknown;
  readonly acceptance: unknown;
  /** The `upgrades` export of acceptance.ts, if object schemas have upgrades. */
  readonly acceptanceUpgrades?: unknown;
}

export interface TrialRequest {
  readonly principal?: string;
  /** The client's roles. Default: those that the operation allows. An end user has none. */
  readonly roles?: readonly string[];
  /** Runs it as the end user with this id. */
  readonly user?: string;
  /** Milliseconds since 1970. */
  readonly now?: number;
}

/** A failed comparison also has the first value that differs. In a cluster, only a replay shows it. */
export type TrialOutcome = AcceptanceOutcome & { readonly mismatch?: Mismatch };

/** The result of running one request in the kit. */
export interface Trial extends ClientReply {
  /** What the execution produced. If that was rejected, only `record.reply` has its reply. */
  readonly record: AcceptanceRecord;
  /** The request's `$new`. Empty if it was refused before it had a result. */
  readonly newId: string;
  /**
   * As a cluster would judge it. Besides the checks of the acceptance test: `allow` and `input` (the request is not
   * admitted, and nothing runs) and `oversize`.
   */
  readonly outcome: TrialOutcome;
  /** What it emitted. They reach the outbox only if the change was accepted. */
  readonly effects: readonly Effect[];
  /** It was refused as if an object of this type were absent, because its caller may not read it. */
  readonly unreadable?: string;
}

export class TestKit {
  readonly contract: ContractJson;
  readonly #application: AcceptanceApplication;
  readonly #files: ApplicationFiles;
  /** Stored bytes, as a state replica has them. */
  readonly #state = new Map<string, string>();
  readonly #confidential: ConfidentialIndex;
  #requests = 0;

  /**
   * Starts with the objects of `genesis`. Throws an error that lists every problem in the contract and acceptance
   * tests.
   */
  constructor(files: ApplicationFiles) {
    useClusterTimeZoneAndLocale();
    this.contract = mustCompile(files.contract);
    this.#application = mustPrepare(this.contract, files.acceptance, files.acceptanceUpgrades);
    this.#files = files;
    this.#confidential = new ConfidentialIndex(this.contract);
    for (const { object, value } of this.contract.genesis) this.#store(object, value);
  }

  /** Value of an object, null when it does not exist. */
  value(object: string): unknown {
    const bytes = this.#state.get(object);
    return bytes === undefined ? null : (JSON.parse(parseStored(bytes).text) as unknown);
  }

  objects(): string[] {
    return [...this.#state.keys()];
  }

  /** Sets an object directly, or deletes it with null, and updates its indexes. */
  put(object: string, value: unknown): void {
    const write = { object, value: storedBytes(this.contract, object, value) ?? "null" };
    const { writes } = indexWritesOf(this.contract, [write], (name) => this.#state.get(name) ?? null);
    for (const each of writes) this.#store(each.object, JSON.parse(each.value));
    this.#store(object, value);
  }

  #store(object: string, value: unknown): void {
    const bytes = storedBytes(this.contract, object, value);
    if (bytes === null) this.#state.delete(object);
    else this.#state.set(object, bytes);
    this.#confidential.update(object, value);
  }

  /** Runs an operation, judges it, and applies its writes if they were accepted. Rejects if the handler throws, or on a conflict that `onConflict` does not map. */
  async run(operation: string, input: unknown, request: TrialRequest = {}): Promise<Trial> {
    const facts = factsOf(this.contract, operation, input, request);
    const refusal = admissionProblem(this.contract, operation, input, { ...facts, roles: request.roles });
    if (refusal)
      return answered(facts, refusal.problem, { pass: false, check: refusal.check, detail: refusal.problem.detail });
    let record: AcceptanceRecord;
    try {
      record = await this.execute(operation, input, request);
    } catch (error) {
      const conflict = conflictIn(error);
      const problem = conflict && conflictRefusal(this.contract, operation, conflict);
      if (!problem) throw error;
      return answered(facts, problem, { pass: true });
    }
    const judged = this.#excess(record) ?? this.judge(record);
    const unreadable = judged.pass ? judged.unreadable : undefined;
    const outcome: TrialOutcome = unreadable ? { pass: true } : judged;
    if (outcome.pass) for (const { object, after } of record.writes) this.#store(object, after);
    const ticket = factsOfTicket(record);
    const effects = effectsIn(record.writes, ticket.id).map((each) => withTestCode(this.contract, each));
    return {
      record,
      ...(outcome.pass ? clientReplyOf(this.contract, record, input) : rejected(outcome)),
      newId: newIdOf(ticket),
      outcome,
      effects,
      ...(unreadable && { unreadable }),
    };
  }

  /** The effects in the outbox, earliest first. */
  effects(): Effect[] {
    return outboxOf(this).map(({ name, payload, due }) => withTestCode(this.contract, { name, payload, at: due }));
  }

  /** Runs the scheduled operations that are due at this time, each once, and removes those that were accepted from the outbox. */
  runScheduled(now: number): Promise<Trial[]> {
    return runScheduled(this, now);
  }

  /** Answers the earliest call of this name in the outbox as its provider would, and runs the follow-up operation. */
  answerCall(name: string, answer: CallAnswer, { now = 0 }: Pick<TrialRequest, "now"> = {}): Promise<Trial> {
    return answerCall(this, name, answer, now);
  }

  /** Receives a correctly signed webhook and runs its operation. Null if an event with this `id` was received before. */
  receiveWebhook(
    operation: string,
    event: unknown,
    { id = `event-${++this.#requests}`, now = 0 }: { readonly id?: string; readonly now?: number } = {},
  ): Promise<Trial | null> {
    return receiveWebhook(this, operation, [id, event], now);
  }

  /** Runs an operation without judging or applying it. */
  async execute(operation: string, sent: unknown, request: TrialRequest = {}): Promise<AcceptanceRecord> {
    const { contract } = this;
    const input = sealForTrial(contract, operation, sent, request.now);
    const claim = claimOf(contract, operation, sent, request.now ?? 0);
    const facts = factsOf(contract, operation, input, claim ? { ...request, user: claim.user } : request);
    const requestId = sha256(`request ${++this.#requests}`);
    const result = await runOperation({
      contract,
      handlers: this.#files.execution,
      routines: this.#files.acceptance,
      operation,
      input: inputAsExecuted(contract, operation, input),
      principal: facts.principal,
      now: facts.now,
      requestId,
      deriveId: (label) => derivedId(sha256, requestId, label),
      read: (object) => this.value(object),
    });
    return recordOfResult(contract, { ...facts, seed: requestId }, result, (object) => this.#state.get(object) ?? null);
  }

  /** Judges a change without applying it, such as one that a compromised server might send. */
  judge(record: AcceptanceRecord): TrialOutcome {
    // As on a member, the test gets its own copy, so its mutations have no effect.
    const copy = structuredClone(record);
    const outcome = runAcceptance(this.#application, copy, {
      findConfidential: this.#confidential.find,
      quotesValues: true,
    });
    return outcome.pass ? outcome : { ...outcome, ...splitMismatch(outcome.detail) };
  }

  /** An execution server would not even send an oversized change. */
  #excess({ input, reply, writes }: AcceptanceRecord): AcceptanceOutcome | undefined {
    const detail = excessOf({
      input: canonicalJson(input),
      reply: canonicalJson(reply),
      writes: writes.map(({ object, after }) => ({ object, value: canonicalJson(after) })),
    });
    return detail === undefined ? undefined : { pass: false, check: "oversize", detail };
  }
}

/** The error response that the traffic regulator would send. */
function answered(
  facts: ReturnType<typeof factsOf>,
  problem: { readonly status: number },
  outcome: TrialOutcome,
): Trial {
  const reply = { status: problem.status, body: problem };
  const record = { ...facts, reads: [], writes: [], reply };
  return { record, reply, newId: "", outcome, effects: [] };
}

/** No client gets the reply of a result that failed a check. Unlike a cluster, the kit names the check. */
function rejected({ check, detail }: { readonly check: string; readonly detail: string }): ClientReply {
  const problem =
    check === "oversize"
      ? { title: "The request exceeds a limit of the service", status: 422 }
      : { title: "The request was rejected", status: 403 };
  return { reply: { status: problem.status, body: { ...problem, detail: `${check}: ${detail}` } } };
}

const factsOf = (
  contract: ContractJson,
  operation: string,
  input: unknown,
  { principal = defaultPrincipal(contract, operation, "tester"), user, now = 0 }: TrialRequest,
) => ({
  operation,
  applicationVersion: "test",
  input,
  principal: user === undefined ? principal : `user:${user}`,
  now,
});
