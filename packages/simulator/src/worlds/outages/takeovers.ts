/**
 * Repeated regulator failover, each time with a copy of the logs that lacks the newest records. The previous primary is
 * dead, or keeps running unaware. The last one to fail never returns, but a claim that it sent earlier arrives when
 * another regulator holds the lease. Clients must notice only the delay.
 */
import type { SendEffect } from "@redoubt/protocol";
import type { ServerName } from "@redoubt/shared";
import type { Stage } from "../../faults/faults.ts";
import { seededRandom } from "../../random.ts";
import { CALM } from "../../runtime/network.ts";
import { namedClients, type WorldPlan } from "../../world-plan.ts";
import { calm, crowd } from "../batches/crowds.ts";

const TAKEOVERS = 6;
const APART_MS = 480;

/** A lease claim from a process that was killed before it got the lease. */
const claimTo = (master: ServerName): SendEffect => ({
  kind: "send",
  component: "state-master",
  to: master,
  message: { kind: "claimPrimary", component: "traffic-regulator", nonce: "on its way for long" },
});

function overtakeClaim({ hosts, takeOver, arrive }: Stage): void {
  const former = [...hosts.values()].find(({ component, running }) => component === "traffic-regulator" && running);
  if (!former) return;
  takeOver("gone", () => {
    for (const { component, server } of hosts.values())
      if (component === "state-master") arrive(former.server, claimTo(server));
  });
}

export function takeovers(plan: WorldPlan): WorldPlan {
  const random = seededRandom(plan.seed).fork("takeovers");
  const events = Array.from({ length: TAKEOVERS }, (_, index) => {
    const former = random.chance(0.4) ? "killed" : "unaware";
    return {
      kind: "script" as const,
      atMs: 400 + index * APART_MS + random.between(0, 200),
      lastsMs: 0,
      run: (stage: Stage) => stage.takeOver(former),
    };
  });
  const last = { kind: "script" as const, atMs: 400 + TAKEOVERS * APART_MS + 200, lastsMs: 0, run: overtakeClaim };
  return {
    ...plan,
    shape: { ...plan.shape, profile: "optimized", executionServers: 4, regulators: 2 },
    clients: [
      ...namedClients("honest", 6, 50),
      ...["plunder" as const, "crash" as const].map((attack, index) => ({
        name: `attacker-${index + 1}`,
        operations: 12,
        attacks: [attack],
      })),
    ],
    faults: {
      network: { loss: 0.01, duplication: 0.01, reordering: 0.05, delayMs: random.between(0.3, 3) },
      events: [...events, last],
    },
    behavioursOf: () => [],
    faultyReplicas: new Set(),
    accomplices: new Set(),
  };
}

/** The masters do not hear a new regulator's requests for epochs at first, so the former one's epochs stay open a while. */
export function slowTakeovers(plan: WorldPlan): WorldPlan {
  const events = Array.from({ length: 4 }, (_, index) => ({
    kind: "script" as const,
    atMs: 450 + index * 2 * APART_MS,
    lastsMs: 0,
    run: ({ takeOver, later, lose }: Stage) => takeOver("killed", () => later(150, lose("requestEpoch"))),
  }));
  const usual = calm(plan, crowd(6, 20, 50));
  return { ...usual, shape: { ...usual.shape, regulators: 2 }, faults: { network: CALM, events } };
}
