/**
 * Fault-free worlds that serve the board, in which both execution servers start with one kind of attack on queries,
 * users or effects.
 */
import { SERVICE_ADVERSARIES, type SeededAdversaryFactory } from "@redoubt/adversary";
import type { SendEffect } from "@redoubt/protocol";
import { HIDDEN_MEMBER } from "../../board/contract.ts";
import { boardClients } from "../../board/plan.ts";
import type { WrapCore } from "../../cluster/cluster.ts";
import { CALM } from "../../runtime/network.ts";
import { seededRandom } from "../../random.ts";
import type { WorldPlan } from "../../world-plan.ts";

const attackedBy =
  (attack: SeededAdversaryFactory) =>
  (plan: WorldPlan): WorldPlan => ({
    ...plan,
    shape: { ...plan.shape, application: "board", executionServers: 2 },
    clients: boardClients(seededRandom(plan.seed).fork("board"), 10),
    faults: { network: CALM, events: [] },
    behavioursOf: (server, life) => (server.startsWith("execution-server") && life === 1 ? [attack] : []),
    faultyReplicas: new Set(),
    accomplices: new Set(),
  });

/** Asks, with each query's ticket, for an object of a type that the query can reach. */
export const probing: SeededAdversaryFactory = ({ send }) => ({
  id: "S-probe",
  title: "fetches of an object that no reference leads to",
  bendArrival(_from, message) {
    for (const { ticket, input } of message.kind === "dispatch" ? message.orders : []) {
      if (ticket.body.operation !== "read") continue;
      const fetch = { kind: "fetch", fetch: "probe", ticket, input, objects: [HIDDEN_MEMBER], at: [] } as const;
      for (const replica of ticket.body.clusters[0]?.members ?? []) send(replica, "state-replica", fetch);
    }
    return [message];
  },
});

/** No checker sees messages, so a replica that serves the object ends the run here. */
export const watchingFetches: WrapCore = (core, server, component) =>
  component !== "state-replica"
    ? core
    : new Proxy(core, {
        get(target, property) {
          if (property !== "step") return Reflect.get(target, property);
          return (input: Parameters<typeof core.step>[0]) => {
            const effects = target.step(input);
            for (const { message } of effects.filter(({ kind }) => kind === "send") as SendEffect[])
              if (
                message.kind === "fetched" &&
                message.objects.some(({ object, version }) => object === HIDDEN_MEMBER && version)
              )
                throw new Error(`${server} served ${HIDDEN_MEMBER}, to which no reference leads`);
            return effects;
          };
        },
      });

export const BOARD_WORLDS: Readonly<Record<string, (plan: WorldPlan) => WorldPlan>> = {
  ...Object.fromEntries(
    Object.entries(SERVICE_ADVERSARIES).map(([name, attack]) => [`board-${name.toLowerCase()}`, attackedBy(attack)]),
  ),
  "board-probes": (plan) => ({ ...attackedBy(probing)(plan), wrapCore: watchingFetches }),
};
