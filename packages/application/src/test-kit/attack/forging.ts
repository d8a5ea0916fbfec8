/** Applies every behaviour to every honest case and runs each forgery through the acceptance tests. */
import type { OperationContract } from "../../contract/contract-json.ts";
import { isReserved } from "../../data/names.ts";
import type { Attack } from "./attack.ts";
import { BEHAVIOURS, type OtherWork, type ForgeryContext } from "./forgeries/behaviours.ts";
import { otherJobs } from "./cases.ts";
import { Forger } from "./forger.ts";
import { objectsIn, recordOf, type World } from "./jobs.ts";
import { harmOf, isOtherRefusal } from "./judging.ts";
import { Counter } from "./tallies.ts";
import type { BehaviourReport, Forgery, HonestCase } from "./types.ts";

/** A derived reply is compared as a whole, so a few forgeries of it per behaviour and case show as much as thousands. */
const DERIVED_REPLIES_MAX = 4;
const DERIVED_LEAKS_MAX = 12;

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
    const forgeryContext: ForgeryContext = { contract, operation, stranger, otherWork, objects, scope: forger.scope };
    for (const { behaviour, counter } of counted) {
      const start = behaviour.forgesIndexes ? honest : { ...honest, record: forger.plain };
      const all = behaviour.forge(start, forgeryContext);
      for (const forgery of operation.derived ? sampled(behaviour.name, start, all, index) : all)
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
  const kind = { operation: honest.operation, behaviour, what };
  const outcome = attack.judge.judgeForgery(record, honest.job.overlay, harm);
  if (outcome === "schema-only") {
    attack.stoppedBySchema.add(kind, harm);
    return;
  }
  if (outcome.pass && isOtherRefusal(honest.record, record)) {
    attack.otherTrueRefusals++;
    return;
  }
  counter.add(harm, outcome);
  attack.survivors.add(kind, harm, outcome, honest.record, record);
}

/** At most `countMax` forgeries, a different sample for each case. */
function someOf(forgeries: readonly Forgery[], countMax: number, index: number): Forgery[] {
  const stride = Math.ceil(forgeries.length / countMax);
  return forgeries.filter((_, at) => at % stride === index % stride);
}

/** Keeps every state forgery except leaks, of which there are hundreds per string. */
function sampled(behaviour: string, honest: HonestCase, forgeries: readonly Forgery[], index: number): Forgery[] {
  const isOfState = ({ record }: Forgery): boolean => record.writes !== honest.record.writes;
  const states = forgeries.filter(isOfState);
  const replies = forgeries.filter((forgery) => !isOfState(forgery));
  return [
    ...(behaviour === "leak" ? someOf(states, DERIVED_LEAKS_MAX, index) : states),
    ...someOf(replies, DERIVED_REPLIES_MAX, index),
  ];
}

/** For every case, the same server's results for other requests, executed in one batch. */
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
function strangerOf({ record }: HonestCase, objects: World): ForgeryContext["stranger"] {
  const named = new Set([...record.reads, ...record.writes].map(({ object }) => object));
  const inputText = JSON.stringify(record.input);
  const found = [...objects].findLast(
    ([object]) => !named.has(object) && !isReserved(object) && !inputText.includes(object.split("/").at(-1) ?? ""),
  );
  return found && { object: found[0], value: found[1] };
}
