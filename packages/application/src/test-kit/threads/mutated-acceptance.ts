/**
 * A mutant of acceptance.ts in the attack's thread. As with a real mistake, the same code executes a request and tests
 * the result, so only a second check can tell that it is wrong.
 */
import { prepareAcceptance } from "../../engine/acceptance/prepare-acceptance.ts";
import { isReserved } from "../../model/names/names.ts";
import type { JsonObject } from "../../model/values/json-values.ts";
import { executeJob } from "../cases/in-process.ts";
import { type Execution, type ExecutionJob, resultOf, resultText } from "../cases/jobs.ts";
import { Judge } from "../cases/judging.ts";
import type { Probes } from "../instrumentation/probes.ts";
import type { WorkerData } from "./worker-entry.ts";

export class MutatedAcceptance {
  readonly #data: WorkerData;
  readonly #probes: Probes;
  readonly #routines: JsonObject;
  readonly #judge: Judge;

  /** @param exports of acceptance.ts */
  constructor(data: WorkerData, exports: JsonObject, probes: Probes) {
    const application = prepareAcceptance(data.contract, exports.default, exports.upgrades);
    if (!application.ok) throw new Error(application.error[0]?.message);
    this.#data = data;
    this.#probes = probes;
    this.#routines = watched(exports.default as JsonObject, probes);
    this.#judge = new Judge(application.value, data.world);
  }

  async run(handlers: unknown, job: ExecutionJob): Promise<Execution> {
    const { contract, world } = this.#data;
    this.#probes.callers = [job.principal, job.another ?? job.principal];
    const execution = await executeJob(contract, { handlers, routines: this.#routines }, world, job);
    if (execution.kind !== "done" || job.honestResult === undefined || resultText(execution) === job.honestResult)
      return execution;
    const record = resultOf(contract, world, job, execution);
    return "kind" in record ? record : { ...execution, outcome: this.#judge.judge(record, job.overlay) };
  }
}

const mapped = (fields: unknown, map: (value: unknown, name: string) => unknown): JsonObject =>
  Object.fromEntries(Object.entries(fields ?? {}).map(([name, value]) => [name, map(value, name)]));

/**
 * The probes record only what guards, refusals and `change` functions call while they execute a request. That leaves
 * out every second check, also a refusal or a `change` that tests a handler.
 */
function watched(routines: JsonObject, probes: Probes): JsonObject {
  const watching = (isPredicate: boolean) => (original: unknown) =>
    typeof original === "function" ? (view: unknown) => probes.watch(() => original(view), isPredicate) : original;
  return mapped(routines, (routine, name) => {
    if (name === "$guards") return mapped(routine, watching(true));
    if (isReserved(name)) return routine;
    const { change, refusals } = routine as JsonObject;
    return { ...(routine as JsonObject), change: watching(false)(change), refusals: mapped(refusals, watching(true)) };
  });
}
