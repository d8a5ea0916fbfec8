/**
 * Every request is refused for insufficient funds, and replicas' reports are delayed until a settlement has aborted the
 * changes: one replica denies what it holds, and another never received it. A refusal writes nothing, but other changes
 * follow it, so it must be aborted as finally as a write.
 */
import type { SeededAdversaryFactory } from "@redoubt/adversary";
import type { SendEffect } from "@redoubt/protocol";
import type { ServerName } from "@redoubt/shared";
import { ACCOUNTS } from "../bank.ts";
import type { Stage } from "../faults/faults.ts";
import type { HostEffect } from "../runtime/host.ts";
import { CALM } from "../runtime/network.ts";
import { seededRandom } from "../random.ts";
import type { WorldPlan } from "../world-plan.ts";
import { isSettled, placementOf, when } from "./placement-watch.ts";

const LIAR = "state-replica-1";
const LATE = "state-replica-2";
const STARVED = "state-replica-3";
const EXECUTION_SERVERS = ["execution-server-1", "execution-server-2"];
const MASTERS = ["state-master-1", "state-master-2", "state-master-3"];
const AMOUNT = 1_000_000;
const OPERATIONS = 40;
/** Keeps the clients sending until the last round. */
const THINK_MS = 100;
const ROUNDS = 4;
const ROUND_MS = 800;
/** Long enough for more than the two testers to be asked for a verdict. */
const UNDECIDED_MS = 300;
const SETTLED_WITHIN_MS = 350;

const isReport = (effect: HostEffect): effect is SendEffect =>
  effect.kind === "send" && (effect as SendEffect).message.kind === "report";

const deniesAll: SeededAdversaryFactory = () => ({
  id: "R-lists",
  title: "a replica that denies in every settlement what it has confirmed",
  bendMessage: (_to, message) => [message.kind === "promised" ? { ...message, undecided: [] } : message],
});

function delayReports(stage: Stage): void {
  const { arrive, crash, cut, hosts, later, lose } = stage;
  const reports: { readonly from: ServerName; readonly report: SendEffect }[] = [];
  let heals = [lose("report"), cut(EXECUTION_SERVERS.map((server) => [server, STARVED]))];
  for (const from of [LIAR, LATE]) {
    const note = (effect: HostEffect): boolean => {
      if (heals.length > 0 && isReport(effect)) reports.push({ from, report: effect });
      return false;
    };
    hosts.get(from)?.crashAfter(0, note, () => undefined);
  }
  const deliver = (): void => {
    for (const heal of heals) heal();
    heals = [];
    for (const { from, report } of reports.splice(0)) arrive(from, report);
  };
  later(UNDECIDED_MS, () => {
    heals.push(cut(MASTERS.map((master) => [LATE, master])));
    const before = newestEpoch(stage);
    for (const server of EXECUTION_SERVERS) crash(server, 0, "killed");
    const isOver = (): boolean => newestEpoch(stage) > before && isSettled(placementOf(stage));
    when(stage, isOver, deliver, SETTLED_WITHIN_MS);
    later(SETTLED_WITHIN_MS, deliver);
  });
}

const newestEpoch = (stage: Stage): number => Math.max(0, ...placementOf(stage).map(({ epoch }) => epoch));

export function refused(plan: WorldPlan): WorldPlan {
  const random = seededRandom(plan.seed).fork("refusals");
  const scriptOf = (name: string) =>
    Array.from({ length: OPERATIONS }, (_, turn) => {
      const from = random.below(ACCOUNTS);
      const stamp = `${name}-refused-${turn}`;
      const input = { from, to: (from + 1) % ACCOUNTS, amount: AMOUNT, stamp };
      return { operation: "transfer" as const, input, key: stamp };
    });
  return {
    ...plan,
    shape: { ...plan.shape, profile: "optimized", faultsTolerated: 1, replicas: 3, masters: 3, executionServers: 2 },
    clients: Array.from({ length: 6 }, (_, index) => {
      const name = `honest-${index + 1}`;
      return { name, operations: OPERATIONS, attacks: [], thinkMs: THINK_MS, script: scriptOf(name) };
    }),
    faults: {
      network: CALM,
      events: Array.from({ length: ROUNDS }, (_, index) => ({
        kind: "script" as const,
        atMs: 500 + index * ROUND_MS + random.between(0, 50),
        lastsMs: 0,
        run: delayReports,
      })),
    },
    behavioursOf: (server) => (server === LIAR ? [deniesAll] : []),
    faultyReplicas: new Set([LIAR]),
    accomplices: new Set(),
  };
}
