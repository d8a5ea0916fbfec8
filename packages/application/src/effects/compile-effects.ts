/** Checks and compiles the `effects` of a contract and of its operations. */
import { MAIL_ADDRESS } from "@redoubt/shared";
import { z } from "zod";
import type { OperationContract } from "../contract/contract-json.ts";
import type { ContractDefinition, OperationDefinition } from "../contract/define-contract.ts";
import { checkShape } from "../contract/definition-shape.ts";
import { nearestName } from "../contract/nearest.ts";
import { compileSchema } from "../contract/schema/compile-schema.ts";
import { isReserved } from "../data/names.ts";
import { hasSecrets } from "../users/secret.ts";
import { EFFECT_LIMITS, type EffectAllowances, type EffectContract, type EffectDefinition } from "./effect-contract.ts";

type Report = (field: string, message: string) => void;

const NAME = /^[a-z][a-z0-9-]{0,63}$/;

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
  if (declared.length === 0) return {};
  const effects: Record<string, EffectContract> = {};
  for (const [name, effect] of Object.entries(definition.effects ?? {})) {
    const report = reportIn(`effect ${name}`);
    if (!NAME.test(name)) report("", "an effect's name must be lower-case letters, digits and dashes");
    if (!checkShape("effect", effect, report) || !hasFieldsOfKind(effect, report)) continue;
    const compiled = compileEffect(name, effect, definition, operations, report);
    if (compiled) effects[name] = compiled;
  }
  return { effects };
}

/** The `effects` field of an operation's JSON; omitted for one that emits none. */
export const compileAllowances = ({ effects }: OperationDefinition): { readonly effects?: EffectAllowances } =>
  effects && Object.keys(effects).length > 0 ? { effects } : {};

function hasFieldsOfKind(effect: EffectDefinition, report: Report): boolean {
  let isInOrder = true;
  for (const [field, kind] of [
    ["payload", "webhook"],
    ["operation", "operation"],
  ] as const) {
    if (field in effect === (effect.kind === kind)) continue;
    report(field, field in effect ? `is only for effects of kind "${kind}"` : "is missing");
    isInOrder = false;
  }
  return isInOrder;
}

function compileEffect(
  name: string,
  effect: EffectDefinition,
  definition: ContractDefinition,
  operations: Readonly<Record<string, OperationContract>>,
  report: Report,
): EffectContract | undefined {
  if (effect.kind !== "operation") {
    const schema = compileSchema(effect.kind === "mail" ? MAIL_PAYLOAD : effect.payload, "payload", report);
    if (schema && hasSecrets(schema.rules))
      report("payload", "cannot have secret() fields: payloads are stored as they are");
    return schema && { name, kind: effect.kind, payload: schema.json, rules: schema.rules };
  }
  const names = Object.keys(definition.operations);
  if (!names.includes(effect.operation)) report("operation", unknownName(effect.operation, names, "operation"));
  const target = Object.hasOwn(operations, effect.operation) ? operations[effect.operation] : undefined;
  if (!target?.rules) return undefined;
  if (isReserved(target.name)) report("operation", "names that begin with $ are reserved");
  else if (target.readOnly) report("operation", `"${target.name}" is read-only, so running it later would do nothing`);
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
