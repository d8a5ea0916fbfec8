/** The cores' view of an application, built from the contract's JSON. No application code runs here. */
import {
  type ContractJson,
  correlationOf,
  evaluateHome,
  objectContractOf,
  StoredData,
} from "@redoubt/application/internal";
import { type ApplicationPort, GENESIS_OPERATION, type Hasher, objectClusterOf } from "@redoubt/protocol";
import { canonicalJson, composeStored, FIRST_SCHEMA_VERSION, fail, LIMITS, ok } from "@redoubt/shared";
import type { LoadedApplication } from "./load-application.ts";
import "./native-sha256.ts";
import { parseInput } from "./parsing/parsed-inputs.ts";
import { PARSED_OBJECTS } from "./parsing/parsed-objects.ts";

export function createApplicationPort(
  { contract, hash, isCandidate = false }: Omit<LoadedApplication, "directory">,
  hasher: Hasher,
): ApplicationPort {
  const genesis = new Map(
    contract.genesis.map(({ object, value }) => {
      const schemaVersion = objectContractOf(contract, object)?.version ?? FIRST_SCHEMA_VERSION;
      return [object, composeStored(schemaVersion, canonicalJson(value))];
    }),
  );
  const clusters = new Map<string, number>();
  /** All linked objects have one correlation key. */
  let last = { correlation: "", cluster: 0 };
  const clusterOf = (object: string): number | undefined => {
    const known = clusters.get(object);
    if (known !== undefined) return known;
    const correlation = correlationOf(contract, object);
    if (correlation === undefined) return undefined;
    // Remembering the many names of linked objects would cost more than it saves.
    if (correlation === last.correlation) return last.cluster;
    const cluster = objectClusterOf(hasher, correlation);
    last = { correlation, cluster };
    if (clusters.size >= CLUSTERS_REMEMBERED_MAX) clusters.clear();
    clusters.set(object, cluster);
    return cluster;
  };
  const data = new StoredData(contract, PARSED_OBJECTS);
  return {
    version: hash,
    isCandidate,
    data,
    evaluateAccess(operation, inputText, ticket) {
      const known = own(contract, operation);
      // Without a seed, the regulator asks once for each request.
      if (known?.scoped && ticket?.seed) return data.declareScoped(known, inputText, ticket);
      const input = parseInput(inputText);
      if (input === undefined) return fail("the input is not JSON");
      if (operation === GENESIS_OPERATION) return genesisAccess(genesis, input);
      return data.declare(operation, input, ticket);
    },
    clusterOf,
    isReadOnly: (operation) => own(contract, operation)?.readOnly ?? false,
    hasNoHandler(operation) {
      const { derived, readOnly } = own(contract, operation) ?? {};
      return (derived === true && readOnly === true) || contract.withoutHandler?.includes(operation) === true;
    },
    homeOf(operation, inputText) {
      const input = own(contract, operation)?.home ? parseInput(inputText) : undefined;
      if (input === undefined) return undefined;
      const home = evaluateHome(contract, operation, input);
      return home.ok && home.value !== undefined ? clusterOf(home.value) : undefined;
    },
    deadlineMsOf: (operation) => own(contract, operation)?.deadlineMs ?? LIMITS.defaultDeadlineMs,
    genesisValue: (object) => genesis.get(object),
  };
}

/** The ports of all versions present at startup, in the form that a server's core expects. */
export function applicationPorts(
  applications: { readonly all: readonly Omit<LoadedApplication, "directory">[] },
  hasher: Hasher,
): { readonly application: ApplicationPort; readonly otherVersions: readonly ApplicationPort[] } {
  const [application, ...otherVersions] = applications.all.map((each) => createApplicationPort(each, hasher));
  if (!application) throw new Error("the cluster's initial application version is not loaded");
  return { application, otherVersions };
}

const CLUSTERS_REMEMBERED_MAX = 50_000;

const own = (contract: ContractJson, operation: string) =>
  Object.hasOwn(contract.operations, operation) ? contract.operations[operation] : undefined;

function genesisAccess(
  genesis: ReadonlyMap<string, string>,
  input: unknown,
): ReturnType<ApplicationPort["evaluateAccess"]> {
  const objects = (input as { objects?: unknown } | null)?.objects;
  if (!Array.isArray(objects) || objects.length > LIMITS.objectsPerRequestMax)
    return fail("objects: a list of names expected");
  const unknown = objects.find((object) => typeof object !== "string" || !genesis.has(object));
  if (unknown !== undefined) return fail("objects: expected only genesis objects of the contract");
  return ok([...new Set(objects as string[])].map((object) => ({ object, mode: "create" as const })));
}
