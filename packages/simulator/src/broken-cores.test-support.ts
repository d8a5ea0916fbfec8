/**
 * Deliberately broken cores, each violating one protocol rule. A simulator that does not soon catch each one is itself
 * broken.
 */
import type { Answer, AnswerMessage, Component } from "@redoubt/shared";
import type { WrapCore } from "./cluster/cluster.ts";
import type { HostCore, HostEffect, HostInput } from "./runtime/host.ts";

type Step = (core: HostCore, input: HostInput) => HostEffect[];

const wrap =
  (broken: Component, makeStep: () => Step): WrapCore =>
  (core, _server, component) => {
    if (component !== broken) return core;
    const step = makeStep();
    // Delegate everything else to the real core, so that only the broken rule can cause a violation.
    return new Proxy(core, {
      get(target, name) {
        if (name === "step") return (input: HostInput) => step(target, input);
        const value: unknown = Reflect.get(target, name, target);
        return typeof value === "function" ? value.bind(target) : value;
      },
    });
  };

/** Starts with an empty disk after every crash: promises, changes and fences are forgotten. */
const forgetting = (component: Component): WrapCore =>
  wrap(component, () => {
    let forgotten = 0;
    return (core, input) => {
      const { first, records, number } = input as { first?: number; records?: unknown[]; number?: number };
      if (input.kind === "restore") return [];
      if (input.kind === "replay") {
        forgotten = (first ?? 0) + (records?.length ?? 0);
        return [];
      }
      // The core numbers its records from 0 again, but on disk they follow the forgotten ones.
      const altered = number === undefined ? input : { ...input, number: number - forgotten };
      const effects = core.step(input.kind === "start" ? ({ ...input, durable: [] } as HostInput) : altered);
      return effects.map((effect) =>
        "number" in effect
          ? (Object.assign(effect, { number: Number(effect.number) + forgotten }) as HostEffect)
          : effect,
      );
    };
  });

export const forgetfulReplica = forgetting("state-replica");
export const forgetfulMaster = forgetting("state-master");

/** Sends messages before the records behind them are durable. */
const hasty = (component: Component): WrapCore =>
  wrap(
    component,
    () => (core, input) =>
      core
        .step(input)
        .map((effect) => (effect.kind === "append" ? ({ ...effect, durability: "written" } as HostEffect) : effect)),
  );

export const hastyReplica = hasty("state-replica");
export const hastyMaster = hasty("state-master");

const answersIn = (input: HostInput): readonly Answer[] => {
  const { message } = input as unknown as { message?: AnswerMessage };
  return input.kind === "message" && message?.kind === "answer" ? message.answers : [];
};

const withAnswers = (input: HostInput, answers: readonly Answer[]): HostInput =>
  answers.length === 0 ? input : ({ ...input, message: { kind: "answer", answers } } as HostInput);

/** Treats a batch as durable everywhere once `enough` members confirm it (release rule (b)). */
export const hastyRegulator = (enough: number): WrapCore =>
  wrap("traffic-regulator", () => {
    const heard = new Map<string, Set<string>>();
    return (core, input) => {
      const effects = core.step(input);
      for (const { verdict: _verdict, ...answer } of answersIn(input)) {
        if (!answer.durable || answer.known) continue;
        const { from } = input as unknown as { from: { component: Component; server: string } };
        const name = `${answer.requestId} ${answer.attempt} ${answer.changeDigest}`;
        const members = (heard.get(name) ?? new Set()).add(from.server);
        heard.set(name, members);
        if (members.size !== enough) continue;
        for (let number = 1; number <= 5; number++) {
          const server = `state-replica-${number}`;
          if (members.has(server)) continue;
          const more = { ...input, from: { component: "state-replica", server } };
          effects.push(...core.step(withAnswers(more, [{ ...answer, notPassed: undefined }])));
        }
      }
      return effects;
    };
  });

const mishearing = (alter: (answer: Answer) => Answer): WrapCore =>
  wrap("traffic-regulator", () => (core, input) => core.step(withAnswers(input, answersIn(input).map(alter))));

/** Does not wait for a batch's ancestors (release rule (c)). */
export const impatientRegulator: WrapCore = mishearing((answer) => ({ ...answer, follows: [] }));

/** Treats every verdict as a pass (release rule (a)). */
export const credulousRegulator: WrapCore = mishearing((answer) =>
  answer.verdict ? { ...answer, verdict: { kind: "pass" }, notPassed: [] } : answer,
);
