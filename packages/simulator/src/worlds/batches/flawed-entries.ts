/** Compromised execution servers end a valid batch with one entry for which members must refuse all of it. */
import type { SeededAdversaryFactory } from "@redoubt/adversary";
import type { Hasher } from "@redoubt/protocol";
import type { Batch, ChangeRecord } from "@redoubt/shared";
import type { WorldPlan } from "../../world-plan.ts";
import { depositedAgain } from "../attacks/double-effects.ts";
import { calm, crowd } from "./crowds.ts";

const CHANCE = 0.3;
const LIVES_COMPROMISED = 2;

const flawing =
  (id: string, title: string, flaw: (hasher: Hasher, batch: Batch) => Batch | undefined) =>
  (plan: WorldPlan): WorldPlan => {
    const behaviour: SeededAdversaryFactory = ({ hasher, random }) => {
      const decided = new WeakMap<Batch, Batch>();
      return {
        id,
        title,
        bendMessage(_to, message) {
          if (message.kind !== "change") return [message];
          const batch =
            decided.get(message.batch) ?? ((random() < CHANCE && flaw(hasher, message.batch)) || message.batch);
          decided.set(message.batch, batch);
          return [batch === message.batch ? message : { ...message, batch }];
        },
      };
    };
    return {
      ...calm(plan, crowd(10, 10, 200)),
      behavioursOf: (server, life) =>
        server.startsWith("execution-server") && life <= LIVES_COMPROMISED ? [behaviour] : [],
    };
  };

/** A deposit twice in one batch, the second time on the version that the first wrote. Both entries pass their tests. */
export const duplicateEntries = flawing("S-twice", "one request twice in a batch", (hasher, batch) => {
  const second = depositedAgain(hasher, batch);
  return second && [...batch, second];
});

/** The last of several entries skips a version. The writes before it are valid, and must leave no trace. */
export const refusedTails = flawing(
  "S-tail",
  "a wrong version at the end of a batch",
  (_hasher, [first, ...others]) => {
    const last = others.pop();
    if (!last?.writes.length) return undefined;
    const flawed: ChangeRecord = {
      ...last,
      writes: last.writes.map((write) => ({ ...write, number: write.number + 1 })),
    };
    return [first, ...others, flawed];
  },
);
