/** Converts application versions to the administration API's types. */
import { existsSync, statSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { type ContractJson, type OperationContract, withoutSecondCheck } from "@redoubt/application/internal";
import { BREAKER_PRINCIPALS } from "@redoubt/protocol";
import type { ToConfigurationManager } from "@redoubt/shared";
import { tryOr } from "../../../adapters/try-or.ts";
import { loadApplication, type LoadedApplication } from "../../../applications/load-application.ts";
import type {
  ApplicationBundle,
  ApplicationObject,
  ApplicationVersion,
  BreakerState,
  OperationStrength,
} from "./types.ts";

export type ApplicationStatusMessage = Extract<ToConfigurationManager, { kind: "applicationStatus" }>;

const describeOperations = (contract: ContractJson): OperationStrength[] =>
  Object.values(contract.operations).map((operation) => describeOperation(contract, operation));

function describeOperation({ strength }: ContractJson, operation: OperationContract): OperationStrength {
  const combinators = strength?.[operation.name]?.combinators ?? {};
  const counted = Object.entries(combinators).map(([kind, count]) => ({ kind, count }));
  return {
    operation: operation.name,
    title: operation.title,
    readOnly: operation.readOnly,
    deadlineMs: operation.deadlineMs,
    onQuarantine: operation.onQuarantine,
    combinators: counted.sort((left, right) => right.count - left.count || (left.kind < right.kind ? -1 : 1)),
    refusals: Object.keys(operation.refusals).length,
    templates: operation.access.length,
    completeTemplates: operation.access.filter(({ complete }) => complete).length,
    hasOwnChecks: counted.length > 0,
  };
}

export const describeContract = (
  contract: ContractJson,
): Pick<ApplicationVersion, "name" | "title" | "version" | "operations" | "objects" | "unchecked"> => ({
  name: contract.name,
  title: contract.title,
  version: contract.version,
  operations: describeOperations(contract),
  objects: describeObjects(contract),
  unchecked: withoutSecondCheck(contract),
});

const describeObjects = (contract: ContractJson): ApplicationObject[] =>
  Object.values(contract.objects).map(({ type, title, version, confidential, sensitive, policy }) => ({
    type,
    title,
    schemaVersion: version,
    confidentialFields: confidential.map(({ field }) => field),
    ...(sensitive && { sensitiveFields: [...sensitive] }),
    ...(policy && { policy: policy.mode }),
  }));

export const describeBreakers = (status: ApplicationStatusMessage | undefined): BreakerState[] =>
  (status?.breakers ?? []).map((circuit) => ({
    applicationVersion: circuit.applicationVersion,
    operation: circuit.operation,
    check: circuit.check,
    state: circuit.isOpen ? "open" : "closed",
    principals: circuit.principals,
    principalsNeeded: BREAKER_PRINCIPALS,
    withheld: circuit.withheld,
    openedAt: circuit.openedAt === 0 ? null : new Date(circuit.openedAt).toISOString(),
    openUntil: circuit.isOpen ? new Date(circuit.openUntil).toISOString() : null,
  }));

/** The other bundles on this node, newest first. Skips derived bundles, and folders that are not intact bundles. */
export async function otherBundles(folder: string, known: ReadonlySet<string>): Promise<ApplicationBundle[]> {
  const hashes = (await readdir(folder)).filter((name) => /^[0-9a-f]{64}$/.test(name) && !known.has(name));
  const bundles = hashes.flatMap((hash) => {
    const directory = join(folder, hash);
    const application = intactBundle(directory);
    if (!application || application.contract.source !== undefined) return [];
    const { name, title, version } = application.contract;
    const bundledAt = statSync(join(directory, "manifest.json")).mtime.toISOString();
    return [{ hash, name, title, version, bundledAt }];
  });
  return bundles.sort((left, right) => (left.bundledAt < right.bundledAt ? 1 : -1));
}

function intactBundle(directory: string): LoadedApplication | undefined {
  if (!existsSync(join(directory, "manifest.json"))) return undefined;
  return tryOr(() => loadApplication(directory), undefined);
}
