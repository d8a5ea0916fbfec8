/**
 * Upgrades objects from an older schema when they are read; the stored bytes do not change. Testers run the steps
 * of acceptance.ts themselves, so that a compromised execution server cannot decide what an old
 * object means. An older version reads newer objects without their unknown fields; the compatibility check reports
 * whether that is safe.
 */

import { type ContractJson, objectContractOf } from "../../model/contract/contract-json.ts";
import type { ContractProblem } from "../../model/contract/problems.ts";
import { projected } from "../../model/schemas/schema-inclusion.ts";
import { copyOf, ownField } from "../../model/values/json-values.ts";
import { differsIn } from "../indexes/index-entries.ts";
import { buildOf, partsOf } from "../indexes/stored-names.ts";

type Step = (value: unknown) => unknown;

export function stepOf(upgrades: unknown, type: string, version: number): Step | undefined {
  const ofType = ownField(upgrades, type);
  const step = ownField(ofType, String(version));
  return typeof step === "function" ? (step as Step) : undefined;
}

/** Converts a value to this contract's schema version. Throws when a step is missing, throws or departs from what is indexed. */
export function valueNow(
  contract: ContractJson,
  upgrades: unknown,
  object: string,
  stored: { readonly schemaVersion: number; readonly value: unknown },
): unknown {
  const type = objectContractOf(contract, object);
  if (!type || stored.value === null || stored.schemaVersion === type.version) return stored.value;
  if (stored.schemaVersion > type.version) return projected(type.schema, stored.value);
  let value: unknown = stored.value;
  const byVersion = new Map<number, unknown>();
  for (let version = stored.schemaVersion + 1; version <= type.version; version++) {
    const step = stepOf(upgrades, type.type, version);
    if (!step) throw new Error(`${type.type} has no upgrade to version ${version} of its schema`);
    const text = JSON.stringify(step(copyOf(value))) as string | undefined;
    if (text === undefined)
      throw new TypeError(`the upgrade of ${type.type} to version ${version} did not return a JSON value`);
    value = JSON.parse(text) as unknown;
    byVersion.set(version, value);
  }
  for (const part of partsOf(type)) {
    const indexed = byVersion.get(type.recordedBuilds?.[buildOf(part.stored)] ?? 0) ?? stored.value;
    const changed = part.fields.find((field) => differsIn(field, indexed, value));
    if (changed !== undefined)
      throw new Error(
        `the upgrade of ${type.type} changes "${changed}", which is indexed or unique; deploy its next schema version with reindex: true`,
      );
  }
  return value;
}

/** Steps that are missing, for every type whose schema has a version beyond the first. */
export function upgradeProblems(contract: ContractJson, upgrades: unknown, file: string): ContractProblem[] {
  const problems: ContractProblem[] = [];
  for (const { type, version } of Object.values(contract.objects))
    for (let target = 2; target <= version; target++)
      if (!stepOf(upgrades, type, target))
        problems.push({
          where: `object ${type}`,
          field: "upgrades",
          message: `${file} has no upgrade to version ${target}`,
        });
  return problems;
}
