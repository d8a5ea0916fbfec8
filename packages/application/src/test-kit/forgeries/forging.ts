/** Applies every behaviour to the honest cases and runs each forgery through the acceptance tests. */
import type { OperationContract } from "../../model/contract/contract-json.ts";
import { isReserved } from "../../model/names/names.ts";
import { otherJobs } from "../cases/cases.ts";
import { Forger } from "../cases/forger.ts";
import { objectsIn, recordOf, type World } from "../cases/jobs.ts";
import { harmOf, isOtherRefusal } from "../cases/judging.ts";
import { isOtherDraw } from "../cases/random-fields.ts";
import { contentOf, onePer, shapeOf } from "../cases/samples.ts";
import type { BehaviourReport, Forgery, HonestCase } from "../cases/types.ts";
import { type Attack, Counter } from "../findings/tallies.ts";
import { type Behaviour, BEHAVIOURS, type ForgeryContext, type OtherWork } from "./behaviours.ts";

/** A derived reply is compared as a whole, so a few forgeries of it per behaviour and case show as much as thousands. */
const DERIVED_REPLIES_MAX = 4;
const DERIVED_LEAKS_MAX = 12;

type Counted = readonly { readonly behaviour: Behaviour; readonly counter: Counter }[];

export async function attackWithBehaviours(attack: Attack): Promise<BehaviourReport[]> {
  const counted = BEHAVIOURS.map((behaviour) => ({ behaviour, counter: new Counter() }));
  for (const cases of likeliestFirst(attack)) {
    const samples = new Set(onePer(cases, shapeOf));
    const chosen = cases.filter((honest) => !honest.isDetermined || samples.has(honest));
    const distinct = new Set(onePer(chosen, contentOf));
    const effortFor = (honest: HonestCase): Effort =>
      samples.has(honest) ? "sample" : distinct.has(honest) ? "open" : "repeat";
    const work = await otherWorkOf(attack, chosen, cases);
    for (const honest of chosen) forgeCase(attack, honest, work.get(honest) ?? [], counted, effortFor(honest));
    attack.survivors.publish();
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

/** The cases of each operation. Those whose test leaves room come first, and among them those that write. */
function likeliestFirst({ contract, cases }: Attack): HonestCase[][] {
  return Object.values(contract.operations)
    .map(({ name, readOnly }) => {
      const own = cases.filter(({ operation }) => operation === name);
      return { own, rank: own.every(({ isDetermined }) => isDetermined) ? 2 : Number(readOnly) };
    })
    .sort((first, second) => first.rank - second.rank)
    .map(({ own }) => own);
}

/** How much is tried on a case: also forgeries that must fail, those that might not, or those that its twin lacks. */
type Effort = "sample" | "open" | "repeat";

function forgeCase(
  attack: Attack,
  honest: HonestCase,
  otherWork: readonly OtherWork[],
  counted: Counted,
  effort: Effort,
): void {
  const { contract, application, survivors } = attack;
  const index = attack.cases.indexOf(honest);
  const operation = contract.operations[honest.operation] as OperationContract;
  const objects = objectsIn(attack.world, honest.job.overlay);
  const forger = new Forger(application, operation, honest.record, (object) => objects.get(object) ?? null);
  const stranger = strangerOf(honest, objects);
  const forgeryContext: ForgeryContext = { contract, operation, stranger, otherWork, objects, scope: forger.scope };
  const skipsHopeless = operation.derived && effort !== "sample";
  for (const { behaviour, counter } of counted) {
    if (skipsHopeless && behaviour.failsIfDerived) continue;
    if (effort === "repeat" && behaviour.usesOnlyRecord) continue;
    const { name, forgesIndexes } = behaviour;
    const start = forgesIndexes ? honest : { ...honest, record: forger.plain };
    const all = behaviour.forge(start, forgeryContext);
    for (const forgery of operation.derived ? sampled(name, start, all, index) : all) {
      const harm = harmOf(start.record, forgery.record);
      const kind = { operation: operation.name, behaviour: name, what: forgery.what };
      if (harm === undefined || (skipsHopeless && harm === "reply") || survivors.hasEnough(kind, harm)) continue;
      if (attack.stoppedBySchema.hasEnough(kind, harm) && attack.judge.breaksSchema(forgery.record)) continue;
      const failure = harm === "state" && !forgesIndexes ? forger.plainFailure(forgery.record) : undefined;
      if (failure) {
        const outcome = { pass: false, ...failure } as const;
        counter.add(harm, outcome);
        survivors.add(kind, harm, outcome, honest.record, forgery.record);
      } else judgeForgery(attack, honest, forgesIndexes ? forgery : forger.finish(forgery), name, counter);
    }
  }
}

/** Judges a forgery and counts it. Returns undefined, without counting it, if it turns out to be a right result. */
export function judgeForgery(
  attack: Attack,
  honest: HonestCase,
  { record, what }: Forgery,
  behaviour: string,
  counter: Counter,
): "caught" | "accepted" | undefined {
  const harm = harmOf(honest.record, record);
  if (harm === undefined) return undefined;
  const kind = { operation: honest.operation, behaviour, what };
  const outcome = attack.judge.judgeForgery(record, honest.job.overlay, harm);
  if (outcome === "schema-only") {
    attack.stoppedBySchema.add(kind, harm);
    return "caught";
  }
  if (outcome.pass && isOtherDraw(attack.application, honest, record, attack.world)) return undefined;
  if (outcome.pass && isOtherRefusal(honest.record, record)) {
    attack.otherTrueRefusals++;
    return undefined;
  }
  counter.add(harm, outcome);
  attack.survivors.add(kind, harm, outcome, honest.record, record);
  return outcome.pass ? "accepted" : "caught";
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

/** For the chosen cases of an operation, the same server's results for other requests, executed in one batch. */
async function otherWorkOf(
  { contract, world, execute }: Attack,
  chosen: readonly HonestCase[],
  cases: readonly HonestCase[],
): Promise<Map<HonestCase, OtherWork[]>> {
  const jobs = cases.map(({ job }) => job);
  const wanted = chosen.flatMap((honest) => {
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
