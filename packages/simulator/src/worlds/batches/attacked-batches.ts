/** Attackers' requests share batches with honest ones. No honest client may notice more than a delay. */
import type { SeededAdversaryFactory } from "@redoubt/adversary";
import type { Answer } from "@redoubt/shared";
import { ACCOUNTS } from "../../bank.ts";
import type { ClientPlan } from "../../cluster/clients.ts";
import { seededRandom } from "../../random.ts";
import type { WorldPlan } from "../../world-plan.ts";
import { calm, crowd, scripted } from "./crowds.ts";

/**
 * An attacker is blocked after one attack, so each attack has its own. After the first attack, unknown callers take the
 * suspect lane and join no batch. So two attackers read first; a third established one would open the circuit breaker.
 */
const attackers = (
  count: number,
  beatMs: number,
  apartMs: number,
  accountOf: (client: number) => number,
): ClientPlan[] =>
  Array.from({ length: count }, (_, index) => {
    const name = `attacker-${index + 1}`;
    const [read, attack] = [`${name}-read`, `${name}-attack`];
    const script = [
      { operation: "read", input: { accounts: [0], stamp: read }, key: read },
      {
        operation: "plunder",
        input: { account: accountOf(index), stamp: attack },
        key: attack,
        notBeforeMs: 600 + index * apartMs - 1,
      },
    ].slice(index < 2 ? 0 : 1);
    return { name, operations: script.length, attacks: ["plunder"], beatMs, script };
  });

const ACCOMPLICE = "state-replica-1";

const isOfAttack = ({ verdict }: Answer): boolean => verdict?.kind === "fail" && verdict.check === "conserves";

/** Passes the attack and fails the entries that read its output, so that one of those seems to be the first failure. */
const shiftingBlame: SeededAdversaryFactory = () => ({
  id: "S-shift",
  title: "a tester that passes only the cause of a failure",
  bendMessage(_to, message) {
    const attack = message.kind === "answer" ? message.answers.find(isOfAttack) : undefined;
    if (message.kind !== "answer" || !attack) return [message];
    const notPassed = attack.notPassed?.filter((index) => index !== attack.index);
    const answers = message.answers.map((answer): Answer => {
      if (answer.changeDigest !== attack.changeDigest) return answer;
      return answer === attack ? { ...answer, notPassed, verdict: { kind: "pass" } } : { ...answer, notPassed };
    });
    return [{ ...message, answers }];
  },
});

/**
 * All requests use two accounts, so the attack lands between honest entries. Those before it pass their tests. Those after
 * it may read its output, and then fail too. In every second seed one tester helps the attacker.
 */
export function failingEntries(plan: WorldPlan): WorldPlan {
  const beatMs = 300;
  const honest = scripted(crowd(10, 10, beatMs), (client, turn) =>
    (client + turn) % 5 === 0 ? ["read", { accounts: [0, 1] }] : ["deposit", { account: client % 2, amount: 1 }],
  );
  const hostile = attackers(4, beatMs, 2 * beatMs, (client) => client % 2);
  const faultyReplicas = new Set(plan.seed % 2 === 0 ? [ACCOMPLICE] : []);
  return {
    ...calm(plan, [...honest, ...hostile]),
    behavioursOf: (server) => (faultyReplicas.has(server) ? [shiftingBlame] : []),
    faultyReplicas,
  };
}

/** Steady ordinary traffic, with an attack at about every tenth batch. */
export function everyTenthBatch(plan: WorldPlan): WorldPlan {
  const random = seededRandom(plan.seed).fork("every tenth batch");
  const beatMs = 100;
  const hostile = attackers(10, beatMs, 3 * beatMs, () => random.below(ACCOUNTS));
  return calm(plan, [...crowd(8, 32, beatMs), ...hostile]);
}
