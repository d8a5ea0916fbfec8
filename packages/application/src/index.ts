/**
 * `redoubt/application`: the API for application developers, and the pure functions with which Redoubt checks an
 * application's results.
 */
export { type AcceptanceView, MissingEvidence, type ObjectsView, viewOf } from "./acceptance/acceptance-view.ts";
export * from "./acceptance/combinators.ts";
export * from "./acceptance/confidential-index.ts";
export * from "./acceptance/confidentiality.ts";
export * from "./acceptance/define-acceptance.ts";
export * from "./acceptance/derive-read.ts";
export { jsonEqual } from "./acceptance/json-values.ts";
export * from "./acceptance/judge-stored.ts";
export * from "./acceptance/normalise.ts";
export * from "./acceptance/plain-text.ts";
export * from "./acceptance/prepare-acceptance.ts";
export * from "./acceptance/record.ts";
export * from "./acceptance/reply-watch.ts";
export * from "./acceptance/run-acceptance.ts";
export { recordOfStored, type StoredRecord } from "./acceptance/stored-record.ts";
export { countCombinators, withStrength } from "./acceptance/strength.ts";
export type { ChangeOf, ChangeView } from "./change/types.ts";
export * from "./contract/access.ts";
export * from "./contract/compatibility.ts";
export * from "./contract/compile-contract.ts";
export { type Consent, consentTo, problemLine } from "./contract/consent.ts";
export * from "./contract/contract-json.ts";
export * from "./contract/define-contract.ts";
export * from "./contract/http-contract.ts";
export { inputProblems, sealedInputProblems } from "./contract/input-problems.ts";
export { nearestName } from "./contract/nearest.ts";
export { lostProtections, openings, openingsOfAbandoned } from "./contract/protections.ts";
export * from "./contract/refusal-problem.ts";
export { requiredEdits } from "./contract/required-edits.ts";
export {
  addedOptionalFields,
  declaredFields,
  hasFieldAt,
  withoutUnknownFields,
} from "./contract/schema/optional-fields.ts";
export { type Narrowing, narrowings, projected } from "./contract/schema/schema-inclusion.ts";
export { definitionName, mapSchemas } from "./contract/schema/schema-walk.ts";
export * from "./contract/template.ts";
export * from "./contract/title.ts";
export { defineUpgrades, type Upgrades, upgradeProblems, valueNow } from "./contract/upgrades.ts";
export { checkUpgrades, sampleObjects, upgradeIndexProblems } from "./data/check-upgrades.ts";
export type { DataOf, QueryRows } from "./data/data-types.ts";
export * from "./data/hashes.ts";
export { BATCH_OBJECT, nextBatch } from "./data/index-builds/batch.ts";
export { type BuildScope, builderContract, buildScopeOf } from "./data/index-builds/builder-contract.ts";
export { batchReply } from "./data/index-builds/index-built-in.ts";
export * from "./data/index-builds/index-change.ts";
export { IndexAudit, type IndexDifference } from "./data/indexes/index-audit.ts";
export { type PastName, pastNames } from "./data/indexes/past-names.ts";
export { declaredName, partsOf, storedEntry, storedUnique } from "./data/indexes/stored-names.ts";
export { type UniqueEntry, uniqueEntriesOf } from "./data/indexes/unique-entries.ts";
export { useNativeSha256 } from "./data/name-hash.ts";
export { namedData } from "./data/named-data.ts";
export { isIndexObject, isReserved, objectName, uniqueName, userOf } from "./data/names.ts";
export { type ParsedObject, ParsedObjects, type ParseObject, parseObject } from "./data/parsed-objects.ts";
export { factsOfTicket, type RequestValues } from "./data/request-facts.ts";
export { resolveScope } from "./data/scope.ts";
export { StoredData } from "./data/stored-data.ts";
export { rangeFiltersOf } from "./data/queries/unsafe-queries.ts";
export { type CallRequest, callRequest, isRepeatable, keyHeaderOf } from "./effects/call-request.ts";
export {
  CALL_DETAIL_LENGTH_MAX,
  type CallFailure,
  type CallOutcome,
  callResult,
  followUpInput,
} from "./effects/calls.ts";
export { isSchedulerOnly } from "./effects/compile-providers.ts";
export * from "./effects/effect-contract.ts";
export { type Effect, emitterOf, withEffectsInOrder } from "./effects/emitted.ts";
export { readResponse, receiptOf } from "./effects/from-providers.ts";
export { emits } from "./effects/judge-effects.ts";
export * from "./effects/outbox.ts";
export * from "./effects/outbox-schemas.ts";
export * from "./execution/define-execution.ts";
export { derivedId } from "./execution/derived-id.ts";
export { needsHandler, type OperationRun } from "./execution/handler-run.ts";
export { type OperationResult, OperationSteps } from "./execution/operation-steps.ts";
export * from "./execution/refusal.ts";
export * from "./execution/run-operation.ts";
export { type StoredOutput, storedOutput } from "./execution/stored-output.ts";
export { ObjectExists } from "./execution/transaction-buffer.ts";
export { type DecidedOperation, decideOperation } from "./failures/decide-operation.ts";
export { reportedConflict } from "./failures/reports.ts";
export { runTrusted } from "./failures/trusted-run.ts";
export { hasInvariants, invariantNamesOf, violatedBy } from "./invariants/check-values.ts";
export { conflictsOf, refusalOnConflict } from "./invariants/constraints.ts";
export { withPredicates } from "./invariants/predicates.ts";
export { RangeHistory } from "./invariants/range-history.ts";
export { enforces, entangledObjects, rangeIndexesOf } from "./invariants/ranges.ts";
export { InvariantViolated } from "./invariants/violation.ts";
export { hasPolicies, withPolicies } from "./policies/prepare-policies.ts";
export { type Unchecked, withoutSecondCheck } from "./policies/second-checks.ts";
export {
  POLICY_ACTIONS,
  type EffectRuleView,
  type PolicyCaller,
  type PolicyView,
  type PolicyViewOf,
  type Violation,
} from "./policies/types.ts";
export { findLeak, isReplyChosen, isSearchedFor } from "./privacy/find-leak.ts";
export { maskedDetail } from "./privacy/mask-failure.ts";
export { maskQuotes } from "./privacy/mask-quotes.ts";
export { maskText } from "./privacy/mask-text.ts";
export {
  EXPORT_MASK,
  hasSensitiveFields,
  hasSensitiveInput,
  MASK,
  maskedFieldsOf,
  maskedInputNames,
  maskedNames,
  maskerOf,
  namesIn,
} from "./privacy/masked-fields.ts";
export { type RepairInput, type RepairWrite, repairWriteOf } from "./repair/repair-operation.ts";
export {
  type ContractReaders,
  normalizedInput,
  /** @deprecated Use `normalizedInput`. */
  normalizedInput as meantInput,
  normalizedValue,
  /** @deprecated Use `normalizedValue`. */
  normalizedValue as meantValue,
  readersOf,
  valueProblem,
} from "./rules/contract-readers.ts";
export { isKeptAt, type KeptFields, keptFieldsOf } from "./rules/kept-fields.ts";
export type { ReadValue, ValueReader } from "./rules/open-rules.ts";
export type { ValueRules } from "./rules/value-rules.ts";
export * from "./users/account-part.ts";
export type { LogoutInput } from "./users/account-schemas.ts";
export { CREDENTIAL, isAccountObject, isDisabled, passwordOf, withoutFingerprint } from "./users/account-state.ts";
export * from "./users/code-text.ts";
export { withEarlierLogouts } from "./users/compare-users.ts";
export * from "./users/sealing.ts";
export { secret } from "./users/secret.ts";
export type { AccountContract, UsersContract, UsersDefinition } from "./users/types.ts";
export { carryProblem, unknownFields } from "./contract/compatibility.ts";
export { countingObjects } from "./acceptance/combinators.ts";
export { withCounters } from "./invariants/counters.ts";
