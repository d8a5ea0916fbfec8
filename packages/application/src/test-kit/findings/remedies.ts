/**
 * Names what an accepted forgery changed, and the kind of check that covers it. Unlike a candidate, this is not inferred
 * from the requests that were tried, so it holds for all requests.
 */
import { expectationsOf } from "../../authoring/marks.ts";
import type { AcceptanceRoutine } from "../../engine/records/application.ts";
import type { AcceptanceRecord } from "../../engine/records/record.ts";
import { effectsIn } from "../../engine/records/recorded-effects.ts";
import type { OperationContract } from "../../model/contract/contract-json.ts";
import { isReserved, typeOfObject } from "../../model/names/names.ts";
import { factsOfTicket } from "../../model/names/request-facts.ts";
import { changedFields, jsonEqual } from "../../model/values/json-values.ts";
import type { Survivor } from "../cases/types.ts";
import { refusalNameOf } from "./other-candidates.ts";

export interface AcceptedForgery {
  readonly honest: AcceptanceRecord;
  readonly forged: AcceptanceRecord;
}

type Remedy = Pick<Survivor, "fields" | "advice">;

const UNSTABLE =
  "the handler is not deterministic, so no test can expect its exact result: declare a random value with randomField(), and restrict other fields with must() or an invariant";

export function remedyOf(
  operation: OperationContract,
  routine: AcceptanceRoutine | undefined,
  accepted: readonly AcceptedForgery[],
  isUnstable: boolean,
): Remedy {
  const remedies = accepted.map(
    (each) =>
      refusalRemedy(operation, each) ?? { ...resultRemedy(routine, each), ...(isUnstable && { advice: [UNSTABLE] }) },
  );
  const all = (part: keyof Remedy): string[] => [...new Set(remedies.flatMap((remedy) => remedy[part]))].sort();
  return { fields: all("fields"), advice: all("advice") };
}

function refusalRemedy(operation: OperationContract, { honest, forged }: AcceptedForgery): Remedy | undefined {
  const [due, given] = [refusalNameOf(operation, honest), refusalNameOf(operation, forged)];
  if (due === given) return undefined;
  const advice =
    given === undefined
      ? `add a must() that fails when the request has to be refused as ${due}, or make the operation derived`
      : `make refusals.${given} true only for requests that have to be refused`;
  return { fields: [], advice: [advice] };
}

const FROM_TRUSTED = "from input, data and before, because the server chooses after, effects and reply";

function resultRemedy(routine: AcceptanceRoutine | undefined, accepted: AcceptedForgery): Remedy {
  const [objects, effects] = [objectFields(accepted), effectFields(accepted)];
  const exactly = (kind: "results-in" | "emits", combinator: string, subject: string): string =>
    expectationsOf(routine?.accept).some((each) => each.kind === kind)
      ? `compute what ${combinator} expects ${FROM_TRUSTED}`
      : `use ${combinator} to specify the exact ${subject}`;
  const advice = [
    ...(objects.length > 0 ? [exactly("results-in", "resultsIn()", "change")] : []),
    ...(effects.length > 0 ? [exactly("emits", "emits()", "effects")] : []),
  ];
  if (advice.length > 0) return { fields: [...objects, ...effects], advice };
  const fields = differences("reply", accepted.honest.reply.body, accepted.forged.reply.body);
  if (fields.length > 0) return { fields, advice: ["use a derived reply, or compare the whole reply in a must()"] };
  return { fields, advice: ["the objects, the effects and the reply are right, so no check is needed"] };
}

/** The fields of objects and effects in which the two differ. */
export const resultFields = (accepted: AcceptedForgery): string[] => [
  ...objectFields(accepted),
  ...effectFields(accepted),
];

const differences = (name: string, honest: unknown, forged: unknown): string[] =>
  changedFields(honest, forged)?.map((field) => `${name}.${field}`) ?? [name];

function objectFields({ honest, forged }: AcceptedForgery): string[] {
  const own = [...honest.writes, ...forged.writes].filter(({ object }) => !isReserved(object));
  return own.flatMap(({ object, before }) => {
    const valueIn = ({ writes }: AcceptanceRecord): unknown =>
      (writes.find((write) => write.object === object) ?? { after: before }).after;
    return differences(typeOfObject(object), valueIn(honest), valueIn(forged));
  });
}

function effectFields({ honest, forged }: AcceptedForgery): string[] {
  const { id } = factsOfTicket(honest);
  const [right, wrong] = [effectsIn(honest.writes, id), effectsIn(forged.writes, id)];
  const missing = right.filter((effect) => {
    const at = wrong.findIndex((other) => jsonEqual(effect, other));
    if (at >= 0) wrong.splice(at, 1);
    return at < 0;
  });
  return [...missing, ...wrong].flatMap(({ name }) => {
    const [first, second] = [missing, wrong].map((effects) => effects.find((effect) => effect.name === name));
    if (!first || !second) return [`effect ${name}`];
    const time = first.at === second.at ? [] : [`the time of effect ${name}`];
    return [...differences(`effect ${name}`, first.payload, second.payload), ...time];
  });
}
