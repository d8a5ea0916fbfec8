/**
 * A public bank under attack, with the operation "pay". Established users pay throughout. One account is poisoned, so
 * that every payment to it fails, and victims pay to it. Fresh accounts send negative amounts, at once and in turn.
 * Only the network is faulty, so that every discarded server is the cost of a failure.
 */
import type { SeededAdversaryFactory } from "@redoubt/adversary";
import { type Account, type BankInput, canonical, ORDINARY, TOXIC } from "../../bank.ts";
import type { ClientPlan } from "../../cluster/clients.ts";
import { FRESH } from "../../observation/failure-watch.ts";
import { type SeededRandom, seededRandom } from "../../random.ts";
import type { WorldPlan } from "../../world-plan.ts";

const POISONED = 11;
const ATTACK_MS = 1_500;
const ESTABLISHED = 21;

type Step = readonly [atMs: number, account: number, amount: number, stamp?: string, operation?: string];

function user(name: string, steps: readonly Step[], more: Partial<ClientPlan> = {}): ClientPlan {
  const script = steps.map(([notBeforeMs, account, amount, prefix = "", operation = "pay"], index) => {
    const stamp = `${prefix}${name}-${index}`;
    return { operation, input: { account, amount, stamp }, key: stamp, notBeforeMs };
  });
  return { name, principal: `user:${name}`, operations: steps.length, attacks: [], script, ...more };
}

const times = <Item>(count: number, make: (index: number) => Item): Item[] =>
  Array.from({ length: count }, (_, index) => make(index));

function honestUsers(random: SeededRandom): ClientPlan[] {
  return times(2, (account) =>
    user(`honest-${account + 1}`, [
      ...times(ESTABLISHED, (): Step => [0, account, 1 + random.below(50)]),
      ...times(6, (index): Step => [ATTACK_MS + 300 * index, account, 1 + random.below(50)]),
    ]),
  );
}

/** The first is a client with a key, whom one proved attack would block. */
function victims(random: SeededRandom): ClientPlan[] {
  const payment = (index: number): Step => [
    ATTACK_MS + 500 * index + random.below(500),
    POISONED,
    1 + random.below(50),
  ];
  const [keyed, ...users] = times(2 + random.below(2), (index) =>
    user(`victim-${index + 1}`, [[0, 4 + index, 1], ...times(3, payment)], { isVictim: true }),
  ) as [ClientPlan, ...ClientPlan[]];
  return [{ ...keyed, principal: keyed.name }, ...users];
}

function freshAttackers(random: SeededRandom): ClientPlan[] {
  const spreadMs = random.pick([1, 300, 2_500]);
  return times(6 + random.below(4), (index) =>
    user(`${FRESH}-${index + 1}`, [[ATTACK_MS + random.below(spreadMs), 2 + random.below(2), -1 - random.below(3)]], {
      hasHostileScript: true,
    }),
  );
}

/** A deposit cures the account. Done just after a victim's failure, it would make the victim's input look guilty. */
function poisoner(random: SeededRandom, togglesCount: number): ClientPlan {
  const toggles = times(togglesCount, (index): Step => {
    const atMs = ATTACK_MS + 40 * index + random.below(40);
    return [atMs, POISONED, 1, index % 2 === 0 ? "" : TOXIC, "deposit"];
  });
  return user("poisoner", [[0, POISONED, 1, TOXIC], ...toggles], { hasHostileScript: true });
}

/** Computes the right result for the ordinary input on the poisoned account, so that the victim's looks like the cause. */
const framesVictims: SeededAdversaryFactory = () => ({
  id: "S1",
  title: "ordinary inputs pass on poisoned data",
  bendExecution: ({ input }, outcome) => {
    const { account, stamp } = JSON.parse(input) as BankInput;
    if (stamp !== ORDINARY || account !== POISONED || !outcome.reply.body.includes(TOXIC)) return outcome;
    const corrected = (value: Account): string => canonical({ ...value, balance: value.balance - 1 });
    return {
      ...outcome,
      writes: outcome.writes.map(({ object, value }) => ({ object, value: corrected(JSON.parse(value)) })),
    };
  },
});

/** Spoils honest users' payments, and lets ordinary inputs pass. */
const framesHonestUsers: SeededAdversaryFactory = () => ({
  id: "S2",
  title: "wrong results for honest users only",
  bendExecution: ({ principal }, outcome) => (principal?.includes("honest") ? { ...outcome, writes: [] } : outcome),
});

function failures(
  plan: WorldPlan,
  clients: readonly ClientPlan[],
  framers: readonly SeededAdversaryFactory[],
): WorldPlan {
  const compromised = `execution-server-${1 + (Math.floor(plan.seed / 2) % 3)}`;
  return {
    ...plan,
    shape: { ...plan.shape, executionServers: 3, regulators: 1, isPublic: true },
    clients,
    faults: { network: { loss: 0.002, duplication: 0.01, reordering: 0.05, delayMs: 1 }, events: [] },
    // Three processes that spoil one request can get it rejected (ADR 0004), so only the first does.
    behavioursOf: (server, life) =>
      server === compromised ? framers.filter((each) => life === 1 || each === framesVictims) : [],
    // Long enough for the data to change between two runs.
    disposableStartMs: 8,
    changing: false,
    faultyReplicas: new Set(),
    accomplices: new Set(),
    mayFrame: false,
  };
}

const randomOf = ({ seed }: WorldPlan): SeededRandom => seededRandom(seed).fork("failures");

/** Everything at once, in a mix that the seed chooses. */
export function withFailures(plan: WorldPlan): WorldPlan {
  const random = randomOf(plan);
  const clients = [
    ...honestUsers(random),
    poisoner(random, random.pick([0, 40])),
    ...victims(random),
    ...freshAttackers(random),
  ];
  return failures(
    plan,
    clients,
    [framesVictims, framesHonestUsers].filter(() => random.chance(0.5)),
  );
}

export const FAILURE_WORLDS: Readonly<Record<string, (plan: WorldPlan) => WorldPlan>> = {
  failures: withFailures,
  "fresh-accounts": (plan) => failures(plan, [...honestUsers(randomOf(plan)), ...freshAttackers(randomOf(plan))], []),
  "framed-victims": (plan) =>
    failures(plan, [poisoner(randomOf(plan), 0), ...victims(randomOf(plan))], [framesVictims]),
  "toggled-poison": (plan) => failures(plan, [poisoner(randomOf(plan), 40), ...victims(randomOf(plan))], []),
};
