/** `redoubt/application`: what the author of an application imports. */
export type {
  ConfidentialField,
  DeclaredMode,
  FilterValue,
  GenesisObject,
  IndexContract,
  RefusalContract,
} from "../model/contract/contract-json.ts";
export type { CallOptions, EffectAllowances } from "../model/contract/effect-contract.ts";
export {
  type CorsContract,
  type ErrorContract,
  type ErrorsContract,
  type OperationRoute,
  PUBLIC_URL_LENGTH_MAX,
  publicUrl,
  type RouteCsv,
  type RouteMethod,
  type RouteVerification,
  type WebhookScheme,
} from "../model/contract/http-contract.ts";
export { type AccountContract, CODE_MAILS_MAX, type UsersDefinition } from "../model/contract/users-contract.ts";
export { objectName } from "../model/names/names.ts";
export type { RequestValues } from "../model/names/request-facts.ts";
export { hmacSha256, md5, sha1, sha256, sha512 } from "../model/values/hashes.ts";
export { jsonEqual } from "../model/values/json-values.ts";
export { type CallFailure, type CallOutcome, callResult } from "./calls.ts";
export type { ChangeOf, ChangeView } from "./change-types.ts";
export {
  all,
  type Amounts,
  type ChangeableFields,
  conserves,
  type Counter,
  counts,
  must,
  onlyChanges,
  randomField,
  resultsIn,
  unchanged,
} from "./combinators.ts";
export { InvariantViolated, ObjectExists } from "./conflict-errors.ts";
export type { DataOf, QueryRows } from "./data-types.ts";
export {
  type AcceptanceDefinition,
  type Check,
  type CheckFailure,
  defineAcceptance,
  type OperationAcceptance,
  type StateViewOf,
  type ViewOf,
} from "./define-acceptance.ts";
export {
  type AccessDefinition,
  type ConflictRefusal,
  type ContractDefinition,
  defineContract,
  type InputOf,
  type ObjectDefinition,
  type ObjectType,
  type OperationDefinition,
  type OperationName,
  type OutputOf,
  type RefusalName,
  type UniqueDefinition,
  type ValueOf,
} from "./define-contract.ts";
export {
  defineExecution,
  type ExecutionContext,
  type ExecutionDefinition,
  type Handler,
  type ObjectName,
  type Transaction,
} from "./define-execution.ts";
export { defineUpgrades, type Upgrades } from "./define-upgrades.ts";
export type {
  CallDefinition,
  Effect,
  EffectDefinition,
  EffectName,
  EmittedEffect,
  MailPayload,
  PayloadOf,
} from "./effect-types.ts";
export { emits } from "./emits.ts";
export { plainText, type PlainTextOptions } from "./plain-text.ts";
export type { EffectRuleView, PolicyCaller, PolicyView, PolicyViewOf } from "./policy-types.ts";
export { Refusal } from "./refusal.ts";
export { secret } from "./secret.ts";
export type { AcceptanceView, ObjectsView } from "./views.ts";
