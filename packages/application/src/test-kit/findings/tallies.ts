/** Counts the forgeries tried and caught, and keeps the accepted ones, grouped by kind. */
import type { AcceptanceOutcome, AcceptanceRecord } from "../../engine/records/record.ts";
import type { Bench } from "../cases/cases.ts";
import { withoutIndexes } from "../cases/forger.ts";
import { stateOf } from "../cases/judging.ts";
import type { Example, Harm, HonestCase, OperationReport, SchemaStop, Survivor, Tally } from "../cases/types.ts";
import type { AcceptedForgery } from "./remedies.ts";

/** Once this many forgeries of one kind were accepted, more of them would show nothing new. */
const ACCEPTED_MAX = 6;

type Kind = Pick<Survivor, "operation" | "behaviour" | "what">;
export type Advise = (
  operation: string,
  accepted: readonly AcceptedForgery[],
) => Pick<Survivor, "caughtBy" | "fields" | "advice">;

const keyOf = ({ operation, behaviour, what }: Kind, harm: Harm): string => `${operation}|${behaviour}|${what}|${harm}`;

const ORDER: Readonly<Record<Harm, number>> = { state: 0, reply: 1, access: 2 };

/** State-changing forgeries first, and of those the ones that were accepted most reliably. */
const byLikelihood = (first: Survivor, second: Survivor): number =>
  ORDER[first.harm] - ORDER[second.harm] || second.accepted - first.accepted || first.tried - second.tried;

interface Group extends Kind {
  readonly harm: Harm;
  readonly accepted: AcceptedForgery[];
  tried: number;
}

export class Counter {
  readonly #tried: Record<Harm, number> = { state: 0, reply: 0, access: 0 };
  readonly #caught: Record<Harm, number> = { state: 0, reply: 0, access: 0 };
  readonly #by = new Map<string, number>();

  add(harm: Harm, outcome: AcceptanceOutcome): void {
    this.#tried[harm]++;
    if (outcome.pass) return;
    this.#caught[harm]++;
    this.#by.set(outcome.check, (this.#by.get(outcome.check) ?? 0) + 1);
  }

  of(harm: Harm): Tally {
    return { tried: this.#tried[harm], caught: this.#caught[harm] };
  }

  get caughtBy(): Record<string, number> {
    return Object.fromEntries([...this.#by].sort(([, first], [, second]) => second - first));
  }
}

export class SchemaStops {
  readonly #groups = new Map<string, SchemaStop>();

  add(kind: Kind, harm: Harm): void {
    const name = keyOf(kind, harm);
    this.#groups.set(name, { ...kind, harm, count: (this.#groups.get(name)?.count ?? 0) + 1 });
  }

  hasEnough(kind: Kind, harm: Harm): boolean {
    return (this.#groups.get(keyOf(kind, harm))?.count ?? 0) >= ACCEPTED_MAX;
  }

  report(): SchemaStop[] {
    return [...this.#groups.values()];
  }
}

export class Survivors {
  readonly #groups = new Map<string, Group>();
  readonly #published: Survivor[] = [];
  readonly #advise: Advise;
  readonly #onSurvivors: (survivors: readonly Survivor[]) => void;

  constructor(advise: Advise, onSurvivors: (survivors: readonly Survivor[]) => void) {
    this.#advise = advise;
    this.#onSurvivors = onSurvivors;
  }

  add(kind: Kind, harm: Harm, outcome: AcceptanceOutcome, honest: AcceptanceRecord, forged: AcceptanceRecord): void {
    const name = keyOf(kind, harm);
    const group = this.#groups.get(name) ?? { ...kind, harm, accepted: [], tried: 0 };
    this.#groups.set(name, group);
    group.tried++;
    if (outcome.pass) group.accepted.push({ honest, forged });
  }

  hasEnough(kind: Kind, harm: Harm): boolean {
    return (this.#groups.get(keyOf(kind, harm))?.accepted.length ?? 0) >= ACCEPTED_MAX;
  }

  /** Reports the kinds that were added since the previous call. None of them may be added again. */
  publish(): void {
    const found = [...this.#groups.values()]
      .filter(({ accepted }) => accepted.length > 0)
      .map((group) => survivorOf(group, this.#advise))
      .sort(byLikelihood);
    this.#groups.clear();
    this.#published.push(...found);
    if (found.length > 0) this.#onSurvivors(found);
  }

  report(): Survivor[] {
    return this.#published.toSorted(byLikelihood);
  }
}

function survivorOf({ operation, behaviour, what, harm, accepted, tried }: Group, advise: Advise): Survivor {
  const example = exampleOf(accepted[0] as AcceptedForgery);
  return {
    operation,
    behaviour,
    what,
    harm,
    accepted: accepted.length,
    tried,
    example,
    ...advise(operation, accepted),
  };
}

export const exampleOf = ({ honest, forged }: AcceptedForgery): Example => ({
  input: honest.input,
  honestReply: honest.reply,
  forgedReply: forged.reply,
  honestState: stateOf(withoutIndexes(honest)),
  forgedState: stateOf(withoutIndexes(forged)),
});

/** What the parts of an attack share. */
export interface Attack extends Bench {
  readonly cases: readonly HonestCase[];
  readonly operations: readonly OperationReport[];
  readonly survivors: Survivors;
  readonly stoppedBySchema: SchemaStops;
  readonly onProgress: (line: string) => void;
  otherTrueRefusals: number;
}
