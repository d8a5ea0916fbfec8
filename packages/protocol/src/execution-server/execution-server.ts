/**
 * The execution server's core. It runs requests as transactions over cached objects, and multicasts the state changes
 * with their replies to the replicas, in batches (docs/internals/protocol.md §3.2). Safety does not depend on its
 * checks, because no other component trusts it. Application code runs in a sandboxed worker, started by the `execute`
 * effect.
 */
import type { ServerName, ToExecutionServer } from "@redoubt/shared";
import { Applications } from "../applications.ts";
import { type Core, put } from "../core.ts";
import { batchesDueAt, closeDueBatches } from "./batching.ts";
import { DomainCache } from "./cache.ts";
import { receiveDispatch, receiveShadowRun } from "./dispatching.ts";
import { type Engine, ObjectLines, type Step } from "./engine.ts";
import { Outgoing } from "./outgoing.ts";
import { fetchRefused, receiveFetched, refused, retryFetches } from "./replica-responses.ts";
import { hasRunBefore } from "./resolving.ts";
import { failExecution, finish, finishDuplicate } from "./scheduler.ts";
import type {
  ExecutionServerConfiguration,
  ExecutionServerDependencies,
  ExecutionServerEffect,
  ExecutionServerInput,
} from "./types.ts";

export interface ExecutionServer extends Core<ExecutionServerInput, ExecutionServerEffect> {
  /** Batches that some member has not acknowledged. */
  readonly outgoingCount: number;
}

export function createExecutionServer(
  dependencies: ExecutionServerDependencies,
  configuration: ExecutionServerConfiguration,
): ExecutionServer {
  const engine = compose(dependencies, configuration);
  return {
    step(input) {
      const step: Step = { now: input.now, wall: input.wall, effects: [] };
      if (input.kind === "message") receive(engine, step, input.from.server, input.message);
      else if (input.kind === "loaded") engine.applications.add(input.application);
      else if (input.kind === "read") read(engine, step, input.execution, input.object);
      else if (input.kind === "finished") {
        const execution = engine.running.get(input.execution);
        if (execution) finish(engine, step, execution, input);
      } else if (input.kind === "failed") {
        const execution = engine.running.get(input.execution);
        if (execution && input.reason === "thrown" && hasRunBefore(execution)) finishDuplicate(engine, step, execution);
        else if (execution) failExecution(engine, step, execution, input.reason, input.detail, input.alsoInside);
      }
      retryFetches(engine, step);
      closeDueBatches(engine, step, input.kind === "tick");
      engine.outgoing.runTimers(engine, step);
      engine.cache.shrink(() => objectsInUse(engine));
      return step.effects;
    },
    get wakeAt() {
      return earliest(engine);
    },
    get outgoingCount() {
      return engine.outgoing.size;
    },
  };
}

const compose = (dependencies: ExecutionServerDependencies, configuration: ExecutionServerConfiguration): Engine => ({
  dependencies,
  applications: new Applications(dependencies.application, dependencies.otherVersions),
  configuration,
  cache: new DomainCache(configuration.cacheBytes),
  open: { reads: undefined, writes: undefined },
  outgoing: new Outgoing(),
  lines: new ObjectLines(),
  handled: new Map(),
  active: new Set(),
  running: new Map(),
  fetching: new Map(),
  shadowResults: new Map(),
  regulator: configuration.trafficRegulator,
  regulatorEpoch: 0,

  names: 1,
});

/** The replicas may lack these objects' newest versions, or a request would have to run again without them. */
function objectsInUse({ outgoing, open, active }: Engine): Set<string> {
  const inUse = outgoing.writtenObjects();
  for (const object of open.writes?.written ?? []) inUse.add(object);
  for (const { objects } of active) for (const object of objects) inUse.add(object);
  return inUse;
}

function receive(engine: Engine, step: Step, from: ServerName, message: ToExecutionServer): void {
  switch (message.kind) {
    case "dispatch":
      receiveDispatch(engine, step, from, message);
      break;
    case "shadowRun":
      receiveShadowRun(engine, step, from, message);
      break;
    case "fetched":
      receiveFetched(engine, step, from, message);
      break;
    case "acknowledged":
      engine.outgoing.acknowledge(step, from, message.digests);
      break;
    case "refused":
      refused(engine, step, from, message);
      fetchRefused(engine, step, from, message);
      break;
    case "resend":
      engine.outgoing.resend(step, from, message.epoch, message.fromSerial);
      break;
  }
}

/** Every declared object was provided with `execute`. Reading any other is a violation. */
function read(engine: Engine, step: Step, name: string, object: string): void {
  const execution = engine.running.get(name);
  if (!execution) return;
  if (execution.objects.includes(object)) {
    const bytes = execution.snapshot.get(object)?.bytes ?? null;
    put(step, { kind: "provide", execution: name, object, bytes });
    return;
  }
  put(step, { kind: "cancel", execution: name });
  failExecution(engine, step, execution, "thrown", `access-template: read ${object}, which is not declared`);
}

function earliest(engine: Engine): number | undefined {
  let at = engine.outgoing.wakeAt;
  const closeAt = batchesDueAt(engine);
  if (closeAt !== undefined) at = Math.min(at ?? closeAt, closeAt);
  for (const { fetch } of engine.fetching.values()) {
    if (fetch) at = at === undefined ? fetch.againAt : Math.min(at, fetch.againAt);
    break;
  }
  return at;
}
