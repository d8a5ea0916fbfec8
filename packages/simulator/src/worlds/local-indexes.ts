/** Worlds in which the replicas keep the indexes that only the board's reads use. */
import { bendingEntries, SERVICE_ADVERSARIES, type SeededAdversaryFactory } from "@redoubt/adversary";
import { repairWriteOf } from "@redoubt/application/internal";
import { absent, type StateReplica } from "@redoubt/protocol";
import {
  assert,
  canonicalJson,
  REPAIR_OPERATION,
  REPAIR_PRINCIPAL,
  type ChangeRecord,
  type ServerName,
} from "@redoubt/shared";
import { FIRST_POSTS, MEMBERS, type Post } from "../board/contract.ts";
import { boardClients } from "../board/plan.ts";
import type { ClientPlan } from "../cluster/clients.ts";
import { forgedPins, forgedReads } from "../faults/derived-read-adversaries.ts";
import type { FaultEvent, Stage } from "../faults/faults.ts";
import { seededRandom } from "../random.ts";
import { CALM } from "../runtime/network.ts";
import type { WorldPlan } from "../world-plan.ts";
import { probing, watchingFetches } from "./attacks/board-attacks.ts";
import { calm } from "./batches/crowds.ts";
import { withDerivedReads } from "./derived-reads.ts";
import { buildingIndexes, INDEX_BUILD_WORLDS } from "./index-builds.ts";
import { withJoins } from "./membership/joins.ts";

type Alter = (plan: WorldPlan) => WorldPlan;

/** The same world of the board with local indexes, about which its Byzantine replicas lie too. */
export function withLocalIndexes(plan: WorldPlan): WorldPlan {
  const derived = withDerivedReads(plan);
  return {
    ...derived,
    shape: { ...derived.shape, hasLocalIndexes: true },
    behavioursOf: (server, life) => [
      ...derived.behavioursOf(server, life),
      ...(plan.faultyReplicas.has(server) ? [forgedPins] : []),
    ],
  };
}

/** Reads the first posts, to which most writes make a difference, and those of one author. */
function reader(name: string, operations: number, thinkMs: number): ClientPlan {
  const script = Array.from({ length: operations }, (_, turn) => ({
    operation: "read",
    input: { ...(turn % 3 === 2 && { author: MEMBERS[0] }), offset: 0, stamp: "" },
    key: `${name}-${turn}`,
  }));
  return { name, principal: `user:${name}`, operations, attacks: [], script, thinkMs };
}

const script = (atMs: number, run: (stage: Stage) => void): FaultEvent => ({ kind: "script", atMs, lastsMs: 0, run });

/** For some two seconds, and without other faults than these. */
function busy(plan: WorldPlan, events: readonly FaultEvent[] = [], profile?: "basic"): WorldPlan {
  const writers = boardClients(seededRandom(plan.seed).fork("board"), 20).slice(0, 3);
  const clients = [...writers.map((client) => ({ ...client, thinkMs: 150 })), reader("honest-reader", 100, 30)];
  const usual = calm(plan, clients);
  const testers = profile && { profile, acceptanceTestServers: 3 };
  return {
    ...usual,
    shape: { ...usual.shape, application: "board", hasLocalIndexes: true, derivesReads: true, ...testers },
    faults: { network: CALM, events },
  };
}

const LIAR = "state-replica-1";
const CORRECT = "state-replica-2";

const withLiar = (plan: WorldPlan, lie: SeededAdversaryFactory): WorldPlan => ({
  ...plan,
  behavioursOf: (server, life) => (server === LIAR ? [lie] : plan.behavioursOf(server, life)),
  faultyReplicas: new Set([LIAR]),
});

/** The first process of every execution server attacks. */
const attacked = (plan: WorldPlan, attack: SeededAdversaryFactory): WorldPlan => ({
  ...plan,
  shape: { ...plan.shape, executionServers: 2 },
  behavioursOf: (server, life) => (server.startsWith("execution-server") && life === 1 ? [attack] : []),
});

/** Raises a new post to the top, so that readers would see it while its batch is pending, although it is aborted. */
const boasting: SeededAdversaryFactory = () => ({
  id: "S-boast",
  title: "a post with a forged rank",
  bendExecution: (_context, outcome) => ({
    ...outcome,
    writes: outcome.writes.map((write) => ({ ...write, value: write.value.replace(/"rank":\d+/, '"rank":999') })),
  }),
});

/** Answers a read as it did an earlier one, and puts that one's pin into the ticket. */
const oldPins: SeededAdversaryFactory = (tools) => {
  const first = new Map<string, ChangeRecord>();
  return {
    id: "S-old-pin",
    title: "a read on the pin of an earlier one",
    bendMessage: bendingEntries(tools, (record) => {
      const { ticket, input } = record;
      const earlier = first.get(input) ?? record;
      first.set(input, earlier);
      if (!ticket.body.pin || earlier.reply === record.reply) return record;
      const body = { ...ticket.body, pin: earlier.ticket.body.pin };
      return { ...record, ticket: { ...ticket, body }, reads: earlier.reads, reply: earlier.reply };
    }),
  };
};

/** Reads the authors as of the time before they existed. Reply and versions agree, so only the pin reveals it. */
const namelessAuthors: SeededAdversaryFactory = (tools) => ({
  id: "S-old-names",
  title: "a read of older versions than its pin names",
  bendMessage: bendingEntries(tools, (record) => {
    if (!record.ticket.body.pin) return record;
    const reads = record.reads.map((read) => (read.object.startsWith("member/") ? absent(read.object) : read));
    return { ...record, reads, reply: record.reply.replace(/ by HONEST-\d/g, " by undefined") };
  }),
});

/** No round gets an answer, so the reads go to an execution server. */
const unanswered = script(1, (stage) => stage.later(4_000, stage.lose("readAnswer")));

const REPAIR_PARTS = ((): string[] => {
  // Their authors are not among the writers, so nobody prunes them.
  const [lowest, second] = FIRST_POSTS.slice(3) as [Post, Post];
  const restored = { id: "restored", author: MEMBERS[0] as string, code: "restored", rank: 400 };
  const write = (before: Post | null, after: Post | null) =>
    repairWriteOf(`post/${(before ?? after)?.id}`, before && canonicalJson(before), after && canonicalJson(after));
  const parts = [[write(null, restored), write(lowest, { ...lowest, rank: 500 })], [write(second, null)]];
  return parts.map((writes) => canonicalJson({ repair: 1, writes }));
})();

/** Restores a post, moves another and deletes a third. Each part is sent several times, as by a manager that hears nothing. */
function repair(stage: Stage): void {
  stage.pauseFor(1);
  for (let turn = 0; turn < 8; turn++)
    stage.later(50 * (turn + 1), () => {
      const part = turn % REPAIR_PARTS.length;
      const call = { exchange: `repair-${turn}`, key: `repair-${part}`, inputText: REPAIR_PARTS[part] };
      const input = {
        kind: "admit",
        clientId: REPAIR_PRINCIPAL,
        address: "internal",
        operation: REPAIR_OPERATION,
        ...call,
      };
      for (const host of stage.hosts.values()) if (host.component === "traffic-regulator") host.deliver(input);
    });
  stage.later(500, () => {
    const replica = stage.hosts.get(CORRECT)?.core as unknown as StateReplica;
    assert(replica.versionsOf("post/restored").length > 0, "the repair is written");
    stage.pauseFor(undefined);
  });
}

/** Removes the first entry of every leaf, in memory and in the store, as a bug in the tree's code might. */
const damage =
  (server: ServerName) =>
  ({ hosts }: Stage): void => {
    for (const [key, row] of hosts.get(server)?.rows.rows ?? []) {
      const page = (row as { value?: { entries?: unknown[]; children?: unknown } }).value;
      if (/^\d+x/.test(key) && page?.entries && !page.children) page.entries = page.entries.slice(1);
    }
  };

/** Each replica in turn crashes, and one loses its disk. */
function restarts({ seed }: WorldPlan): FaultEvent[] {
  const random = seededRandom(seed).fork("restarts");
  const crash = (at: number): FaultEvent => ({
    kind: random.chance(0.5) ? "crash" : "powerCut",
    servers: [`state-replica-${1 + at}`],
    atMs: 400 + 250 * at + random.below(100),
    lastsMs: 20,
  });
  return [crash(0), crash(1), crash(2), { kind: "wipe", server: CORRECT, atMs: 1_300, lastsMs: 10 }];
}

/** Its readers go on for longer than a replica is excused. */
function persistentLiar(plan: WorldPlan): WorldPlan {
  const usual = withLiar(busy(plan), forgedReads);
  return { ...usual, clients: [...usual.clients, reader("honest-slow-reader", 80, 550)] };
}

/** Under many writes, each replica in turn drops its indexes and builds them again, as for a version that comes and goes. */
function rebuilding(plan: WorldPlan): WorldPlan {
  // Not in step with the rotation of testers, or the one that builds might never be asked.
  const events = Array.from({ length: 9 }, (_, turn) =>
    script(500 + 55 * turn, ({ hosts }) => {
      for (const versions of [[], ["board-local"]]) {
        const input = { kind: "readyVersions", versions };
        hosts.get(`state-replica-${1 + (turn % 3)}`)?.deliver(input);
      }
    }),
  );
  const writers = boardClients(seededRandom(plan.seed).fork("crowd"), 40).map((client) => ({ ...client, thinkMs: 40 }));
  return { ...busy(plan, events), clients: [...writers, reader("honest-reader", 200, 6)] };
}

const scrubbing = (plan: WorldPlan, scrubPeriodMs: number): WorldPlan => ({
  ...plan,
  shape: { ...plan.shape, scrubPeriodMs },
});

const damaged = (plan: WorldPlan, scrubPeriodMs: number, profile?: "basic"): WorldPlan => ({
  ...scrubbing(busy(plan, [script(600, damage(CORRECT))], profile), scrubPeriodMs),
  damagesIndexes: true,
});

const deploying =
  (world: string): Alter =>
  (plan) =>
    withLocalIndexes((INDEX_BUILD_WORLDS[world] as Alter)(plan));

export const LOCAL_INDEX_WORLDS: Readonly<Record<string, Alter>> = {
  "local-aborts": (plan) => attacked(busy(plan), boasting),
  "local-attacked": (plan) => attacked(busy(plan, [], "basic"), SERVICE_ADVERSARIES.C1),
  "local-basic": (plan) => withLiar(busy(plan, [], "basic"), forgedPins),
  "local-damage": (plan) => damaged(plan, 3_600_000),
  "local-damage-scrubbed": (plan) => damaged(plan, 500, "basic"),
  "local-fallback": (plan) => withLiar(busy(plan, [unanswered]), forgedPins),
  "local-faults": (plan) => withLocalIndexes(buildingIndexes(plan)),
  "local-liar": persistentLiar,
  "local-old-names": (plan) => attacked(busy(plan, [], "basic"), namelessAuthors),
  "local-phantoms": (plan) => attacked(busy(plan, [], "basic"), oldPins),
  "local-probes": (plan) => ({ ...attacked(busy(plan, [], "basic"), probing), wrapCore: watchingFetches }),
  "local-rebuilds": rebuilding,
  "local-reindexed": deploying("index-build"),
  "local-repair": (plan) => busy(plan, [script(600, repair)]),
  "local-restarts": (plan) => scrubbing(withJoins(busy(plan, restarts(plan))), 500),
  "local-to-objects": deploying("index-build-other-kind"),
};
