/** Checks and compiles the `effects` of a contract and of its operations. */
import { MAIL_ADDRESS } from "@redoubt/shared";
import { z } from "zod";
import type { ContractDefinition, OperationDefinition } from "../../authoring/define-contract.ts";
import type { EffectDefinition } from "../../authoring/effect-types.ts";
import type { OperationContract } from "../../model/contract/contract-json.ts";
import { EFFECT_LIMITS, type EffectAllowances, type EffectContract } from "../../model/contract/effect-contract.ts";
import type { Report } from "../../model/contract/problems.ts";
import { isReserved, LOWER_CASE_NAME } from "../../model/names/names.ts";
import { nearestName } from "../../model/values/nearest.ts";
import { compileSchema } from "../schemas/compile-schema.ts";
import { hasSecrets } from "../schemas/find-secrets.ts";
import { CALL_OPTIONS } from "./compile-call-request.ts";
import { compileCall, compileIncoming, isSchedulerOnly } from "./compile-providers.ts";
import { checkShape } from "./definition-shape.ts";

/** One address without a display name, which cannot add a recipient. The transport turns a subject's line breaks into spaces. */
const MAIL_PAYLOAD = z.strictObject({
  to: z.string().max(254).regex(MAIL_ADDRESS, "expected an e-mail address such as ada@example.org"),
  subject: z.string().min(1).max(255),
  text: z.string(),
});

/** The `effects` field of the contract's JSON; omitted for a contract without effects. */
export function compileEffects(
  definition: ContractDefinition,
  operations: Readonly<Record<string, OperationContract>>,
  reportIn: (where: string) => Report,
): { readonly effects?: Readonly<Record<string, EffectContract>> } {
  const declared = Object.keys(definition.effects ?? {});
  for (const { name, effects, readOnly } of Object.values(operations))
    if (effects) checkAllowances(effects, readOnly, declared, reportIn(`operation ${name}`));
  const effects: Record<string, EffectContract> = {};
  for (const [name, effect] of Object.entries(definition.effects ?? {})) {
    const report = reportIn(`effect ${name}`);
    if (!LOWER_CASE_NAME.test(name)) report("", "an effect's name must be lower-case letters, digits and dashes");
    if (!checkShape("effect", effect, report) || !hasFieldsOfKind(effect, report)) continue;
    const compiled = compileEffect(name, effect, definition, operations, reportIn);
    if (compiled) effects[name] = compiled;
  }
  for (const [name, written] of Object.entries(definition.operations)) {
    const operation = Object.hasOwn(operations, name) ? operations[name] : undefined;
    const verify = operation?.route?.verify;
    if (!operation || !verify) continue;
    const report = reportIn(`operation ${name}`);
    if (!LOWER_CASE_NAME.test(verify.secret))
      report("route", "verify.secret: must be a name in lower-case letters, digits and dashes, not the secret itself");
    // With one secret for two routes, a webhook that was captured on one could be replayed on the other.
    else if (Object.hasOwn(effects, verify.secret))
      report(
        "route",
        `verify.secret: "${verify.secret}" is already the name of an effect or of another route's secret`,
      );
    const compiled = compileIncoming(verify, [operation, written], report);
    if (compiled) effects[verify.secret] = compiled;
  }
  return Object.keys(effects).length === 0 ? {} : { effects };
}

/** The `effects` field of an operation's JSON; omitted for one that emits none. */
export const compileAllowances = ({ effects }: OperationDefinition): { readonly effects?: EffectAllowances } =>
  effects && Object.keys(effects).length > 0 ? { effects } : {};

/** The kinds that have a field, and whether they require it. */
const FIELDS: readonly (readonly [field: string, kinds: readonly string[], isRequired: boolean])[] = [
  ["payload", ["webhook", "call"], true],
  ["operation", ["operation"], true],
  ["response", ["call"], true],
  ["then", ["call"], true],
  ["encoding", ["call"], false],
  ["attempts", ["call"], false],
  ...CALL_OPTIONS.map((field) => [field, ["call"], false] as const),
];

function hasFieldsOfKind(effect: EffectDefinition, report: Report): boolean {
  let isInOrder = true;
  for (const [field, kinds, isRequired] of FIELDS) {
    const isGiven = Reflect.get(effect, field) !== undefined;
    if (kinds.includes(effect.kind) ? isGiven || !isRequired : !isGiven) continue;
    report(field, isGiven ? `is only for effects of kind "${kinds.join('" or "')}"` : "is missing");
    isInOrder = false;
  }
  return isInOrder;
}

function compileEffect(
  name: string,
  effect: EffectDefinition,
  definition: ContractDefinition,
  operations: Readonly<Record<string, OperationContract>>,
  reportIn: (where: string) => Report,
): EffectContract | undefined {
  const report = reportIn(`effect ${name}`);
  if (effect.kind === "mail" || effect.kind === "webhook") {
    const schema = compileSchema(effect.kind === "mail" ? MAIL_PAYLOAD : effect.payload, "payload", report);
    if (schema && hasSecrets(schema.rules))
      report("payload", "cannot have secret() fields: payloads are stored as they are");
    return schema && { name, kind: effect.kind, payload: schema.json, rules: schema.rules };
  }
  const [field, wanted] = effect.kind === "call" ? ["then", effect.then] : ["operation", effect.operation];
  const names = Object.keys(definition.operations);
  if (!names.includes(wanted)) report(field, unknownName(wanted, names, "operation"));
  const target = Object.hasOwn(operations, wanted) ? operations[wanted] : undefined;
  const written = definition.operations[wanted];
  if (!target?.rules || !written) return undefined;
  if (isReserved(target.name)) report(field, "names that begin with $ are reserved");
  else if (effect.kind === "call") return compileCall(name, effect, [target, written], reportIn);
  else if (target.readOnly) report(field, `"${target.name}" is read-only, so running it later would do nothing`);
  else if (isSchedulerOnly(target)) report(field, `"${target.name}" runs only for a provider's response or webhook`);
  return { name, kind: "operation", operation: target.name, payload: target.input, rules: target.rules.input };
}

function checkAllowances(
  allowances: EffectAllowances,
  readOnly: boolean,
  declared: readonly string[],
  report: Report,
): void {
  if (readOnly) report("effects", "a read-only operation cannot emit effects");
  let total = 0;
  for (const [name, { max }] of Object.entries(allowances)) {
    if (!declared.includes(name)) report("effects", unknownName(name, declared, "effect"));
    if (Number.isInteger(max) && max >= 1) total += max;
    else report("effects", `${name}.max: must be a positive integer`);
  }
  if (total > EFFECT_LIMITS.perRequestMax)
    report("effects", `allows ${total} effects; one request can emit at most ${EFFECT_LIMITS.perRequestMax}`);
}

function unknownName(name: string, known: readonly string[], what: string): string {
  const nearest = nearestName(name, known);
  return `"${name}" is not an ${what} of the contract${nearest === undefined ? "" : `: did you mean "${nearest}"?`}`;
}
