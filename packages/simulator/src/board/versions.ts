/** The board's versions, and the deployments that lead from a first one to another. */
import {
  type AcceptanceApplication,
  type BuildScope,
  builderContract,
  buildScopeOf,
  planIndexChange,
  storedTypes,
} from "@redoubt/application/internal";
import { contractOf, type Variant, withRoutines } from "./contract.ts";

/** In the first, all indexes are objects. In the second, the replicas keep those that only reads use. */
const FIRST_VERSIONS = { board: { isLocal: false }, "board-local": { isLocal: true } } as const;
export type FirstVersion = keyof typeof FIRST_VERSIONS;

export const firstVersionOf = (shape: { readonly hasLocalIndexes?: boolean }): FirstVersion =>
  shape.hasLocalIndexes ? "board-local" : "board";

export const isFirstVersion = (version: string): version is FirstVersion => Object.hasOwn(FIRST_VERSIONS, version);

export const BUILD_NUMBER = 1;

/** What each deployment changes. Every member has several posts. */
const TARGETS = {
  reindexed: (first) => ({ ...first, unique: [["code"]] }),
  duplicates: (first) => ({ ...first, unique: [["code"], ["author"]] }),
  "other-kind": ({ isLocal }) => ({ isLocal: !isLocal }),
} as const satisfies Record<string, (first: Variant) => Variant>;

export type DeploymentName = keyof typeof TARGETS;

export interface BoardDeployment {
  readonly first: FirstVersion;
  readonly serving: string;
  readonly builder: string;
  readonly scope: BuildScope;
}

const applications = new Map<string, AcceptanceApplication>();
const deployments = new Map<string, BoardDeployment>();

export function boardDeployment(first: FirstVersion, name: DeploymentName): BoardDeployment {
  const serving = `${first}-${name}`;
  const known = deployments.get(serving);
  if (known) return known;
  const stored = storedTypes([boardOf(first).contract]);
  const change = planIndexChange(stored, contractOf(TARGETS[name](FIRST_VERSIONS[first])), BUILD_NUMBER);
  const scope = buildScopeOf(stored, change, BUILD_NUMBER);
  const deployment = { first, serving, builder: `${serving}-builder`, scope };
  applications.set(serving, withRoutines(change.contract));
  applications.set(deployment.builder, withRoutines(builderContract(change.contract, scope, BUILD_NUMBER, false)));
  deployments.set(serving, deployment);
  return deployment;
}

export const isBoard = (version: string): boolean => version.startsWith("board");

/** A first version is compiled when a world needs it. */
export function boardOf(version: string): AcceptanceApplication {
  const first = isFirstVersion(version) ? version : "board";
  const known = applications.get(version) ?? applications.get(first);
  if (known) return known;
  const application = withRoutines(contractOf(FIRST_VERSIONS[first]));
  applications.set(first, application);
  return application;
}
