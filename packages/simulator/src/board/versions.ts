/** The board's versions, and the deployments that lead from the first to another. */
import {
  type AcceptanceApplication,
  type BuildScope,
  builderContract,
  buildScopeOf,
  planIndexChange,
  storedTypes,
} from "@redoubt/application/internal";
import { board, secondContract, withRoutines } from "./contract.ts";

export const BOARD_VERSION = "board";
export const BUILD_NUMBER = 1;

/** The unique entries of the second version. Every member has several posts. */
const UNIQUE = { reindexed: [["code"]], duplicates: [["code"], ["author"]] } as const;

export type DeploymentName = keyof typeof UNIQUE;

export interface BoardDeployment {
  readonly serving: string;
  readonly builder: string;
  readonly scope: BuildScope;
}

const applications = new Map<string, AcceptanceApplication>();
const deployments = new Map<DeploymentName, BoardDeployment>();

export function boardDeployment(name: DeploymentName): BoardDeployment {
  const known = deployments.get(name);
  if (known) return known;
  const stored = storedTypes([board().contract]);
  const change = planIndexChange(stored, secondContract(UNIQUE[name]), BUILD_NUMBER);
  const scope = buildScopeOf(stored, change, BUILD_NUMBER);
  const deployment = { serving: `${BOARD_VERSION}-${name}`, builder: `${BOARD_VERSION}-${name}-builder`, scope };
  applications.set(deployment.serving, withRoutines(change.contract));
  applications.set(deployment.builder, withRoutines(builderContract(change.contract, scope, BUILD_NUMBER, false)));
  deployments.set(name, deployment);
  return deployment;
}

export const isBoard = (version: string): boolean => version.startsWith(BOARD_VERSION);

export const boardOf = (version: string): AcceptanceApplication => applications.get(version) ?? board();
