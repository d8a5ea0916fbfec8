/** What Redoubt's own programs use of the model, the engine and the compiler. It is no public API. */
export * from "./authoring/index.ts";
export { type Consent, consentTo, type ContractProblem, problemLine } from "./model/contract/consent.ts";
export {
  type AccessTemplate,
  type ContractJson,
  hasPolicies,
  type JsonSchema,
  type ObjectContract,
  objectContractOf,
  type OperationContract,
  operationOf,
} from "./model/contract/contract-json.ts";
export {
  type CallContract,
  EFFECT_LIMITS,
  type EffectContract,
  type EffectKind,
} from "./model/contract/effect-contract.ts";
export {
  alternativesOf,
  csvColumnsOf,
  errorShape,
  fieldNamesOf,
  fieldSchemas,
  itemsOf,
  parameterOf,
  publicUrlFields,
  ROUTE_METHODS,
  routeFields,
  typesOf,
} from "./model/contract/http-contract.ts";
export { OUTBOX_BATCH_MAX, OUTBOX_TYPE, PAYLOAD_TYPE, RESULT_TYPE } from "./model/contract/outbox.ts";
export { POLICY_ACTIONS } from "./model/contract/policy-contract.ts";
export { operationTitle, requestTitle } from "./model/contract/title.ts";
export { uniqueEntriesOf, type UniqueEntry } from "./model/contract/unique-entries.ts";
export { isIndexObject, isReserved, uniqueName, userOf } from "./model/names/names.ts";
export { factsOfTicket } from "./model/names/request-facts.ts";
export { describe } from "./model/names/template.ts";
export { normalizedInput, readersOf } from "./model/schemas/contract-readers.ts";
export { isKeptAt, type KeptFields, keptFieldsOf } from "./model/schemas/kept-fields.ts";
export { declaredFields, hasFieldAt, withoutUnknownFields } from "./model/schemas/optional-fields.ts";
export { narrowings, projected } from "./model/schemas/schema-inclusion.ts";
export { definitionName, mapSchemas } from "./model/schemas/schema-walk.ts";
export { derivedId } from "./model/values/derived-id.ts";
export { useNativeSha256 } from "./model/values/name-hash.ts";
export { nearestName } from "./model/values/nearest.ts";
export { CALL_DETAIL_LENGTH_MAX, followUpInput } from "./authoring/calls.ts";
export { countingObjects } from "./authoring/combinators.ts";
export { refusalNameOf } from "./authoring/refusal.ts";
export { batchReply } from "./engine/acceptance/index-built-in.ts";
export { prepareAcceptance } from "./engine/acceptance/prepare-acceptance.ts";
export { runAcceptance } from "./engine/acceptance/run-acceptance.ts";
export {
  ACCOUNT_PART,
  type AccountPart,
  isStaffAction,
  splitAccountPart,
  withToken,
} from "./engine/accounts/account-part.ts";
export type { LogoutInput } from "./engine/accounts/account-schemas.ts";
export {
  CREDENTIAL,
  isAccountObject,
  isDisabled,
  passwordOf,
  withoutFingerprint,
} from "./engine/accounts/account-state.ts";
export {
  afterCodeMail,
  type CodeClaim,
  type CodeMail,
  INVALID_CODE,
  isCodeMail,
  purposeOf,
  readCode,
  sendsCode,
  type SignCode,
  takesCode,
  withCode,
  writeCode,
} from "./engine/accounts/code-text.ts";
export { inputProblems, sealedInputProblems } from "./engine/accounts/input-problems.ts";
export {
  OMITTED_PASSWORD,
  passwordPathOf,
  readSentInput,
  replaceSecrets,
  valueAtPath,
  withDummySecrets,
} from "./engine/accounts/sealing.ts";
export { BATCH_OBJECT, nextBatch } from "./engine/constraints/build-batch.ts";
export { hasInvariants, violatedBy } from "./engine/constraints/check-values.ts";
export { conflictsOf, refusalOnConflict } from "./engine/constraints/constraints.ts";
export { withPredicates } from "./engine/constraints/predicates.ts";
export { RangeHistory } from "./engine/constraints/range-history.ts";
export { enforces, entangledObjects, rangeIndexesOf } from "./engine/constraints/ranges.ts";
export { conflictRefusal, refusalProblem, refusalType } from "./engine/constraints/refusal-problem.ts";
export { reportedConflict } from "./engine/constraints/reports.ts";
export { callRequest, type CallRequest, isRepeatable, keyHeaderOf } from "./engine/effects/call-request.ts";
export { emitterOf } from "./engine/effects/emitted.ts";
export { readResponse, receiptOf } from "./engine/effects/from-providers.ts";
export { derivedReadsOf, deriveRead, type ReadOutcome, type StoredRead } from "./engine/execution/derive-read.ts";
export { needsHandler, type OperationRun } from "./engine/execution/handler-run.ts";
export { OperationSteps } from "./engine/execution/operation-steps.ts";
export { runOperation } from "./engine/execution/run-operation.ts";
export { storedOutput } from "./engine/execution/stored-output.ts";
export { decideOperation } from "./engine/failures/decide-operation.ts";
export { judgeStored, NOT_JSON } from "./engine/failures/judge-stored.ts";
export { runTrusted } from "./engine/failures/trusted-run.ts";
export { IndexAudit, type IndexDifference } from "./engine/indexes/index-audit.ts";
export { declaredName, partsOf, storedEntry } from "./engine/indexes/stored-names.ts";
export { ConfidentialFields, ConfidentialIndex } from "./engine/privacy/confidential-index.ts";
export { type ConfidentialOwners, type FindConfidential, namedObjects } from "./engine/privacy/confidentiality.ts";
export { findLeak, isReplyChosen, isSearchedFor } from "./engine/privacy/find-leak.ts";
export { maskedDetail } from "./engine/privacy/mask-failure.ts";
export { maskQuotes } from "./engine/privacy/mask-quotes.ts";
export { maskText } from "./engine/privacy/mask-text.ts";
export {
  EXPORT_MASK,
  hasSensitiveInput,
  MASK,
  maskedFieldsOf,
  maskedInputNames,
  maskedNames,
  maskerOf,
  namesIn,
} from "./engine/privacy/masked-fields.ts";
export { CONFIDENTIAL_LENGTH_MIN } from "./engine/privacy/normalise.ts";
export { type PartedLeak, ReplyWatch } from "./engine/privacy/reply-watch.ts";
export type { AcceptanceApplication } from "./engine/records/application.ts";
export {
  OUTBOX_ERROR_LENGTH_MAX,
  OUTBOX_STATES,
  type OutboxEffect,
  type OutboxEntry,
  type OutboxInput,
  type OutboxOperation,
  type OutboxOutput,
  type OutboxProgress,
  type OutboxState,
} from "./engine/records/outbox-schemas.ts";
export { ParsedObjects, parseObject } from "./engine/records/parsed-objects.ts";
export type { AcceptanceOutcome, AcceptanceRecord, Violation } from "./engine/records/record.ts";
export { recordOfStored, type StoredRecord } from "./engine/records/stored-record.ts";
export { upgradeProblems, valueNow } from "./engine/records/upgrades.ts";
export { type RepairInput, repairWriteOf } from "./engine/requests/repair-operation.ts";
export { StoredData } from "./engine/requests/stored-data.ts";
export { correlationOf, evaluateAccess, evaluateHome } from "./engine/scope/access.ts";
export { namedData } from "./engine/scope/named-data.ts";
export { resolveScope } from "./engine/scope/scope.ts";
export { compileContract } from "./compiler/definition/compile-contract.ts";
export { migrateContract } from "./compiler/migration/migrate-contract.ts";
export { isSchedulerOnly } from "./compiler/definition/compile-providers.ts";
export { withPolicies } from "./compiler/definition/describe-policies.ts";
export { withCounters } from "./compiler/review/counters.ts";
export { requiredEdits } from "./compiler/review/required-edits.ts";
export { type Unchecked, withoutSecondCheck } from "./compiler/review/second-checks.ts";
export { withStrength } from "./compiler/review/strength.ts";
export { rangeFiltersOf } from "./compiler/review/unsafe-queries.ts";
export { builderContract, type BuildScope, buildScopeOf } from "./compiler/versions/builder-contract.ts";
export { checkUpgrades, sampleObjects } from "./compiler/versions/check-upgrades.ts";
export { withEarlierLogouts } from "./compiler/versions/compare-users.ts";
export { carryProblem, compareContracts, storedProblems, unknownFields } from "./compiler/versions/compatibility.ts";
export {
  type ChangedPart,
  hasWork,
  type IndexChange,
  indexLayoutOf,
  planIndexChange,
  type StoredFindings,
  type StoredPart,
  storedTypes,
} from "./compiler/versions/index-change.ts";
export { type PastName, pastNames } from "./compiler/versions/past-names.ts";
export { lostProtections, openings, openingsOfAbandoned } from "./compiler/versions/protections.ts";
