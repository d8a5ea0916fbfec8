/**
 * Attacks on learning, with the bank's operation "pay". Honest clients first pay small amounts. Then comes one attack,
 * and the regulator crashes while it learns. Finally the honest clients pay amounts that it has never seen, and other
 * clients send variants. The honest clients have too few requests to be established, so only learning protects them.
 */
import type { SeededAdversaryFactory } from "@redoubt/adversary";
import { CALLER_LIMIT, POISON, REFUND_ACCOUNT } from "../../bank.ts";
import type { ClientPlan } from "../../cluster/clients.ts";
import { seededRandom } from "../../random.ts";
import type { WorldPlan } from "../../world-plan.ts";

const ATTACK_MS = 2_000;
const AFTER_LEARNING_MS = 16_000;
const WITNESSES = 4;
const OWN_ACCOUNT = 11;

type Payment = readonly [atMs: number, account: number, amount: number, stamp?: string];

const paying = (name: string, payments: readonly Payment[]): ClientPlan => ({
  name,
  operations: payments.length,
  attacks: [],
  hasHostileScript: !name.startsWith("honest"),
  script: payments.map(([notBeforeMs, account, amount, prefix = ""], index) => {
    const stamp = `${prefix}${name}-${index}`;
    return { operation: "pay", input: { account, amount, stamp }, key: stamp, notBeforeMs };
  }),
});

const several = (name: string, count: number, payments: (index: number) => readonly Payment[]): ClientPlan[] =>
  Array.from({ length: count }, (_, index) => paying(`${name}-${index + 1}`, payments(index)));

function learning(plan: WorldPlan, others: readonly ClientPlan[]): WorldPlan {
  const random = seededRandom(plan.seed).fork("poisoning");
  const honest = several("honest", WITNESSES, (account) => [
    ...Array.from({ length: 3 }, (): Payment => [0, account, 1 + random.below(50)]),
    [AFTER_LEARNING_MS, account, 200 + account],
    [AFTER_LEARNING_MS, account, 2 * CALLER_LIMIT + account],
  ]);
  const crash = {
    kind: "crash" as const,
    servers: ["traffic-regulator-1"],
    atMs: ATTACK_MS + random.between(500, 1_500),
    lastsMs: 100,
  };
  return {
    ...plan,
    shape: { ...plan.shape, executionServers: 3, regulators: 1, learns: true },
    clients: [...honest, ...others],
    faults: { network: { loss: 0.002, duplication: 0.01, reordering: 0.05, delayMs: 1 }, events: [crash] },
    behavioursOf: () => [],
    faultyReplicas: new Set(),
    accomplices: new Set(),
    mayFrame: false,
  };
}

const overLimit = paying("attacker-1", [[ATTACK_MS, 5, CALLER_LIMIT + 400]]);
const negative = paying("attacker-1", [[ATTACK_MS, 4, -7]]);
/** Each pays once first. Otherwise the operation's restriction would send it to the suspect lane, whatever was learned. */
const variants = several("variant", 3, (index) => [
  [0, 5 + index, 1],
  [AFTER_LEARNING_MS + 1_000 * index, 5 + index, -9 - index],
]);

/** Spoils the result of every large payment, which is what the learner asks about. */
const framesLargePayments: SeededAdversaryFactory = () => ({
  id: "L1",
  title: "wrong results for the probes of one attack",
  bendExecution: ({ operation, input }, outcome) =>
    operation === "pay" && (JSON.parse(input) as { amount: number }).amount > CALLER_LIMIT
      ? { ...outcome, writes: [] }
      : outcome,
});

export const POISONING_WORLDS: Readonly<Record<string, (plan: WorldPlan) => WorldPlan>> = {
  /** A real vulnerability. Variants are rejected, and nobody is blocked for them. */
  learning: (plan) => learning(plan, [negative, ...variants]),
  /** The input fails only for the attacker. */
  "poison-by-caller": (plan) => learning(plan, [overLimit]),
  /** The attacker sends the very input that an honest client will send, and it fails only for the attacker. */
  "poison-by-copy": (plan) => {
    const world = learning(plan, []);
    const copied = world.clients[0]?.script?.slice(-1) ?? [];
    const script = copied.map((step) => ({ ...step, notBeforeMs: ATTACK_MS }));
    return { ...world, clients: [...world.clients, { ...overLimit, script }] };
  },
  /** The input fails only on an account that the attacker has prepared. */
  "poison-by-state": (plan) =>
    learning(plan, [
      paying("attacker-1", [
        [0, OWN_ACCOUNT, 1, POISON],
        [ATTACK_MS, OWN_ACCOUNT, 150],
      ]),
    ]),
  /** The input fails only for the attacker, but one execution server makes it fail for everybody. */
  "poison-by-server": (plan) => ({
    ...learning(plan, [overLimit]),
    behavioursOf: (server, life) =>
      server === `execution-server-${1 + (plan.seed % 3)}` && life <= 2 ? [framesLargePayments] : [],
  }),
  /** Accomplices get requests verified that look like the exploit. */
  "poison-by-seeding": (plan) =>
    learning(plan, [
      ...several("seeder", 3, () => [
        [0, REFUND_ACCOUNT, -5],
        [0, REFUND_ACCOUNT, -9],
      ]),
      negative,
      ...variants,
    ]),
};
