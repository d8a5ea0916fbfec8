/** Worlds in which the replicas compute the replies of reads themselves. */
import type { SeededAdversaryFactory } from "@redoubt/adversary";
import type { ServerName } from "@redoubt/shared";
import { servingBoard } from "../board/plan.ts";
import type { ClientPlan } from "../cluster/clients.ts";
import {
  DERIVED_READ_ADVERSARIES,
  earlierPoints,
  forgedReads,
  ignoredReads,
  loyalToFormer,
} from "../faults/derived-read-adversaries.ts";
import type { Stage } from "../faults/faults.ts";
import { seededRandom } from "../random.ts";
import { CALM } from "../runtime/network.ts";
import type { WorldPlan } from "../world-plan.ts";
import { failingEntries } from "./batches/attacked-batches.ts";
import { calm, crowd, scripted } from "./batches/crowds.ts";
import { silentMember } from "./batches/silent-member.ts";

/** The same world with derived reads, about which its Byzantine replicas lie too. */
export function withDerivedReads(plan: WorldPlan): WorldPlan {
  const lie = seededRandom(plan.seed).fork("derived reads").pick(DERIVED_READ_ADVERSARIES);
  return {
    ...plan,
    shape: { ...plan.shape, derivesReads: true },
    behavioursOf: (server, life) => [
      ...plan.behavioursOf(server, life),
      ...(plan.faultyReplicas.has(server) ? [lie] : []),
    ],
  };
}

/** Clients that read two accounts without a pause, always with the same input. */
function readers(count: number, operations: number, thinkMs: number): ClientPlan[] {
  return Array.from({ length: count }, (_, client) => {
    const name = `honest-reader-${client + 1}`;
    const input = { accounts: [0, 1], stamp: "" };
    const script = Array.from({ length: operations }, (_, turn) => ({
      operation: "read",
      input,
      key: `${name}-${turn}`,
    }));
    return { name, operations, attacks: [], script, thinkMs, staysWithFormer: true };
  });
}

const writers = (count: number, operations: number, beatMs: number): ClientPlan[] =>
  scripted(crowd(count, operations, beatMs), (client) => ["deposit", { account: client % 2, amount: 1 }]);

const LIAR = "state-replica-1";

const withLiar = (plan: WorldPlan, lie: SeededAdversaryFactory): WorldPlan => ({
  ...plan,
  shape: { ...plan.shape, derivesReads: true },
  behavioursOf: (server) => (server === LIAR ? [lie] : []),
  faultyReplicas: new Set([LIAR]),
});

const lying = (lie: SeededAdversaryFactory) => (plan: WorldPlan) =>
  withLiar(calm(plan, [...writers(3, 30, 40), ...readers(2, 80, 30)]), lie);

/** Readers look at two accounts while attacks on them are pending, and then aborted. */
function abortedBatches(plan: WorldPlan): WorldPlan {
  const attacked = failingEntries(plan);
  return withDerivedReads({ ...attacked, clients: [...attacked.clients, ...readers(3, 300, 8)] });
}

const FORMER = "traffic-regulator-1";

function isolate({ hosts, cut }: Stage, server: ServerName, isOther: (other: ServerName) => boolean): () => void {
  const others = [...hosts.keys()].filter(isOther);
  return cut(others.flatMap((other) => [[server, other] as const, [other, server] as const]));
}

const isMaster = (server: ServerName): boolean => server.startsWith("state-master");

/** One writer, because more would count as overload while they are stuck, and a lease move would pause the reads. */
function deposed(plan: WorldPlan, run: (stage: Stage) => void): WorldPlan {
  const usual = calm(plan, [...writers(1, 40, 60), ...readers(3, 150, 40)]);
  const atMs = 700 + seededRandom(plan.seed).fork("deposed").between(0, 200);
  return {
    ...usual,
    shape: { ...usual.shape, regulators: 2, derivesReads: true },
    faults: { network: CALM, events: [{ kind: "script", atMs, lastsMs: 0, run }] },
  };
}

/**
 * The former regulator keeps its readers, and reaches t+1 members that confirm its epoch: a liar, and a correct one that
 * has missed the takeover. Its successor releases writes through the others.
 */
const deposedWithQuorum = (plan: WorldPlan): WorldPlan =>
  withLiar(
    deposed(plan, (stage) => {
      stage.later(2_000, isolate(stage, FORMER, isMaster));
      stage.later(
        2_000,
        isolate(stage, "state-replica-2", (other) => other !== FORMER),
      );
      stage.takeOver("unaware");
    }),
    loyalToFormer,
  );

/**
 * The masters verify writes that the former regulator never releases, and their clients retry at the successor. That one
 * cannot end the former's epoch for a while, so all members still confirm it.
 */
const deposedInItsEpoch = (plan: WorldPlan): WorldPlan =>
  deposed(plan, (stage) => {
    stage.later(2_200, isolate(stage, FORMER, isMaster));
    stage.later(2_200, stage.lose("requestEpoch"));
    stage.later(1_000, stage.lose("answer"));
    stage.later(900, () => stage.takeOver("unaware"));
  });

export const DERIVED_READ_WORLDS: Readonly<Record<string, (plan: WorldPlan) => WorldPlan>> = {
  "reads-aborted": abortedBatches,
  "reads-board": (plan) => withDerivedReads(servingBoard(calm(plan, []))),
  "reads-deposed": deposedWithQuorum,
  "reads-deposed-early": deposedInItsEpoch,
  "reads-forged": lying(forgedReads),
  "reads-ignored": lying(ignoredReads),
  "reads-member-down": (plan) => withDerivedReads(silentMember(plan)),
  "reads-ordinary": withDerivedReads,
  "reads-stale": lying(earlierPoints),
};
