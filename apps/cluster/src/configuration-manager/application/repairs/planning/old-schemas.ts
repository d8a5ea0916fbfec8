/**
 * Index maintenance takes a written value as it is stored. Once an index has been built from upgraded values, an object that a
 * repair restores from before that upgrade must therefore be upgraded first, or it would leave the index.
 */
import { type ObjectContract, objectContractOf } from "@redoubt/application/internal";
import { canonicalJson, composeStored, isAbsent, parseStored } from "@redoubt/shared";
import type { Version } from "./reexecution.ts";
import type { Bytes } from "./repaired-state.ts";

type Stored = readonly [object: string, bytes: string];

/** The values in this version's schema, by object. */
export type Upgrade = (
  version: string,
  type: ObjectContract,
  stored: readonly Stored[],
) => Promise<ReadonlyMap<string, unknown>>;

/** The new bytes of those values that are too old for this version's indexes. */
export async function upgradedForIndexes(
  upgrade: Upgrade,
  { hash, contract }: Version,
  values: readonly (readonly [object: string, bytes: Bytes])[],
): Promise<Map<string, string>> {
  const upgraded = new Map<string, string>();
  for (const type of Object.values(contract.objects)) {
    if (!type.recordedBuilds) continue;
    const indexed = Math.max(...Object.values(type.recordedBuilds));
    const isOld = (bytes: Bytes): boolean =>
      bytes !== null && !isAbsent(bytes) && parseStored(bytes).schemaVersion < indexed;
    const old = values.filter((each): each is Stored => objectContractOf(contract, each[0]) === type && isOld(each[1]));
    for (const [object, value] of old.length > 0 ? await upgrade(hash, type, old) : [])
      upgraded.set(object, composeStored(type.version, canonicalJson(value)));
  }
  return upgraded;
}
