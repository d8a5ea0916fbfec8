/**
 * Creates the application's initial objects with one idempotent internal request per object cluster, through the normal
 * request path. The regulator admits no client until all of them are verified, and journals that genesis is complete.
 */
import { LIMITS, type RequestId } from "@redoubt/shared";
import { GENESIS_OPERATION, genesisInput } from "../../application-port.ts";
import { computeRequestId, digestInput } from "../../digests.ts";
import { append, publish } from "../context.ts";
import { findAccess } from "../leases/index.ts";
import type { AdmittedRecord, RegulatedApplication } from "../types.ts";
import { makePending, startRequest } from "./intake.ts";
import type { LifecycleContext } from "./state.ts";

/** Principal of the internal requests; no client can have it, because clients' ids are given by the manager. */
export const GENESIS_PRINCIPAL = "genesis";
const IN_FLIGHT_MAX = 64;
const OBJECTS_PER_REQUEST = 100;
/** Limit on characters of initial values per request, leaving space for the rest of the state change. */
const VALUES_LENGTH_MAX = LIMITS.changeBytesMax / 4;

export interface GenesisRequest {
  readonly key: string;
  readonly inputText: string;
}

/** One request per object cluster (more where a cluster has very many objects), in ascending order. */
export function planGenesis(application: RegulatedApplication): GenesisRequest[] {
  const byCluster = new Map<number, string[]>();
  for (const object of [...application.genesisObjects].sort()) {
    const cluster = application.clusterOf(object);
    if (cluster === undefined) continue;
    const objects = byCluster.get(cluster);
    if (objects) objects.push(object);
    else byCluster.set(cluster, [object]);
  }
  const requests: GenesisRequest[] = [];
  for (const [cluster, objects] of [...byCluster].sort(([left], [right]) => left - right)) {
    for (let from = 0; from < objects.length;) {
      const count = countOfNext(application, objects, from);
      const inputText = genesisInput(objects.slice(from, from + count));
      requests.push({ key: `cluster-${cluster}-${from}`, inputText });
      from += count;
    }
  }
  return requests;
}

/** As many objects as fit into one state change; at least one. */
function countOfNext(application: RegulatedApplication, objects: readonly string[], from: number): number {
  let length = 0;
  for (let count = 0; count < OBJECTS_PER_REQUEST; count++) {
    const object = objects[from + count];
    if (object === undefined) return count;
    length += application.genesisValue(object)?.length ?? 0;
    if (count > 0 && length > VALUES_LENGTH_MAX) return count;
  }
  return OBJECTS_PER_REQUEST;
}

const VERSIONS_KEPT_MAX = 64;

export class GenesisProgress {
  done = false;
  /** Application versions whose initial objects exist, newest last. */
  readonly versions = new Set<string>();
  started = false;
  todo: GenesisRequest[] = [];
  readonly underWay = new Set<RequestId>();

  noteDone(version: string, first: string): void {
    if (version === first) this.done = true;
    this.versions.delete(version);
    this.versions.add(version);
    if (this.versions.size <= VERSIONS_KEPT_MAX) return;
    const [oldest] = this.versions;
    if (oldest !== undefined) this.versions.delete(oldest);
  }
}

/** Called whenever dispatching may have become possible. */
export function startGenesis(regulator: LifecycleContext): void {
  const { genesis } = regulator.lifecycle;
  if (genesis.started) return;
  genesis.started = true;
  if (genesis.done) {
    publish(regulator, { kind: "ready", epoch: regulator.epoch });
    return;
  }
  genesis.todo = planGenesis(regulator.applications.first);
  for (const request of regulator.logs.allPending())
    if (request.internal === "genesis") genesis.underWay.add(request.requestId);
  pump(regulator);
}

export function advanceGenesis(regulator: LifecycleContext, requestId: RequestId): void {
  if (!regulator.lifecycle.genesis.underWay.delete(requestId)) return;
  pump(regulator);
}

function pump(regulator: LifecycleContext): void {
  const { genesis } = regulator.lifecycle;
  while (genesis.underWay.size < IN_FLIGHT_MAX) {
    const next = genesis.todo.shift();
    if (!next) break;
    begin(regulator, next);
  }
  if (genesis.done || !genesis.started || genesis.todo.length > 0 || genesis.underWay.size > 0) return;
  const { version } = regulator.applications.first;
  genesis.noteDone(version, version);
  append(regulator, { kind: "genesisDone", applicationVersion: version });
  publish(regulator, { kind: "ready", epoch: regulator.epoch });
}

function begin(regulator: LifecycleContext, { key, inputText }: GenesisRequest): void {
  const { hasher, makeKey } = regulator.dependencies;
  const { logs } = regulator;
  const { genesis } = regulator.lifecycle;
  const inputDigest = digestInput(hasher, inputText);
  const requestId = computeRequestId(hasher, GENESIS_PRINCIPAL, key, GENESIS_OPERATION, inputDigest);
  if (logs.which(requestId) !== undefined) return;
  const access = findAccess(regulator.applications.first, GENESIS_OPERATION, inputText, GENESIS_PRINCIPAL);
  if ("problem" in access) throw new Error(`the contract's genesis objects are invalid: ${access.detail}`);
  const record: AdmittedRecord = {
    kind: "admitted",
    requestId,
    clientId: GENESIS_PRINCIPAL,
    key,
    address: "",
    operation: GENESIS_OPERATION,
    applicationVersion: regulator.applications.first.version,
    inputText,
    inputDigest,
    admittedAt: Math.trunc(regulator.step.wall),
    seed: makeKey() as AdmittedRecord["seed"],
  };
  const pending = makePending(regulator, record, access, "genesis");
  pending.state = logs.seen.mayHave(requestId) ? "checking" : "waiting";
  genesis.underWay.add(requestId);
  startRequest(regulator, pending);
}
