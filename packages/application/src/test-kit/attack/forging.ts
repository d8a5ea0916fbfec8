/** Every behaviour forges every honest case, and each forgery is put before the acceptance tests. */
import type { OperationContract } from "../../contract/contract-json.ts";
import { isReserved } from "../../data/names.ts";
import type { Attack } from "./attack.ts";
import { BEHAVIOURS, type OtherWork, type Surroundings } from "./behaviours.ts";
import { otherJobs } from "./cases.ts";
import { Forger } from "./forger.ts";
import { objectsIn, recordOf, type World } from "./jobs.ts";
import { harmOf, isOtherRefusal } from "./judging.ts";
import { Counter } from "./tallies.ts";
import type { BehaviourReport, Forgery, HonestCase } from "./types.ts";

/** A derived reply is compared as a whole, so a few forgeries of it per behaviour and case show as much as thousands. */
const DERIVED_REPLIES_MAX = 4;

export async function attackWithBehaviours(attack: Attack): Promise<BehaviourReport[]> {
  const { contract, application } = attack;
  const counted = BEHAVIOURS.map((behaviour) => ({ behaviour, counter: new Counter() }));
  const work = await otherWorkOf(attack);
  for (const [index, honest] of attack.cases.entries()) {
    const operation = contract.operations[honest.operation] as OperationContract;
    const objects = objectsIn(attack.world, honest.job.overlay);
    const forger = new Forger(application, operation, honest.record, (object) => objects.get(object) ?? null);
    const stranger = strangerOf(honest, objects);
    const otherWork = work.get(honest) ?? [];
    const surroundings: Surroundings = { contract, operation, stranger, otherWork, objects, scope: forger.scope };
    for (const { behaviour, counter } of counted) {
      const start = behaviour.forgesIndexes ? honest : { ...honest, record: forger.plain };
      const all = behaviour.forge(start, surroundings);
      for (const forgery of operation.derived ? withFewerReplies(start, all, index) : all)
        judgeForgery(
          attack,
          honest,
          behaviour.forgesIndexes ? forgery : forger.finish(forgery),
          behaviour.name,
          counter,
        );
    }
  }
  return counted.map(({ behaviour: { name, catalogue, title }, counter }) => ({
    behaviour: name,
    catalogue,
    title,
    state: counter.of("state"),
    reply: counter.of("reply"),
    access: counter.of("access"),
    caughtBy: counter.caughtBy,
  }));
}

function judgeForgery(
  attack: Attack,
  honest: HonestCase,
  { record, what }: Forgery,
  behaviour: string,
  counter: Counter,
): void {
  const harm = harmOf(honest.record, record);
  if (harm === undefined) return;
  const outcome = attack.judge.judge(record, honest.job.overlay);
  if (outcome.pass && isOtherRefusal(honest.record, record)) {
    attack.otherTrueRefusals++;
    return;
  }
  counter.add(harm, outcome);
  attack.survivors.add({ operation: honest.operation, behaviour, what }, harm, outcome, honest.record, record);
}

/** Keeps every forgery of the writes. Of the others each case takes different ones. */
function withFewerReplies({ record: honest }: HonestCase, forgeries: readonly Forgery[], index: number): Forgery[] {
  const others = forgeries.filter(({ record }) => record.writes === honest.writes);
  const stride = Math.ceil(others.length / DERIVED_REPLIES_MAX);
  const kept = others.filter((_, at) => at % stride === index % stride);
  return [...forgeries.filter(({ record }) => record.writes !== honest.writes), ...kept];
}

/** For every case what the same server did for others; all of it executed at once. */
async function otherWorkOf({ contract, world, cases, execute }: Attack): Promise<Map<HonestCase, OtherWork[]>> {
  const wanted = cases.flatMap((honest) => {
    const jobs = cases.filter(({ operation }) => operation === honest.operation).map(({ job }) => job);
    const at = jobs.indexOf(honest.job);
    const others = [...jobs.slice(at + 1), ...jobs.slice(0, at)];
    return otherJobs(contract, world, honest, others).map((other) => ({ honest, ...other }));
  });
  const executions = await execute(wanted.map(({ job }) => job));
  const work = new Map<HonestCase, OtherWork[]>();
  for (const [index, { honest, what, job }] of wanted.entries()) {
    const record = recordOf(contract, world, honest.job, executions[index]);
    if (typeof record !== "string") work.set(honest, [...(work.get(honest) ?? []), { what, input: job.input, record }]);
  }
  return work;
}

/** Some object of the application that the case does not name. */
function strangerOf({ record }: HonestCase, objects: World): Surroundings["stranger"] {
  const named = new Set([...record.reads, ...record.writes].map(({ object }) => object));
  const inputText = JSON.stringify(record.input);
  const found = [...objects].findLast(
    ([object]) => !named.has(object) && !isReserved(object) && !inputText.includes(object.split("/").at(-1) ?? ""),
  );
  return found && { object: found[0], value: found[1] };
}
