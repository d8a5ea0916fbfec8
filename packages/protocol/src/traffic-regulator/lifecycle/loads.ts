/**
 * Computes an execution server's load: its running requests, shadow runs and waiting requests, as a share of its
 * capacity. The regulator counts these itself, because a server could lie about them.
 */
import type { ServerName } from "@redoubt/shared";
import type { Domain, ExecutionServer } from "../leases/index.ts";
import type { LifecycleContext } from "./state.ts";

/** A load of 1 is full capacity. Waiting requests can raise it above 1. */
export function loadsOf({
  leases: { placement },
  attribution: { shadows },
  lifecycle: { waiting },
}: LifecycleContext): (server: ExecutionServer) => number {
  const waitingFor = new Map<ServerName, number>();
  for (const { home } of waiting) {
    const { holder } = placement.domainOf(home);
    waitingFor.set(holder, (waitingFor.get(holder) ?? 0) + 1);
  }
  return ({ server, running, capacity }) =>
    (running.size + shadows.at(server) + (waitingFor.get(server) ?? 0)) / Math.max(1, capacity);
}

/** Chooses a new holder for a domain, avoiding processes reserved for a shadow run if possible. */
export function chooseHolder(regulator: LifecycleContext, domain: Domain): ServerName | undefined {
  const avoid = new Set([domain.holder, ...regulator.attribution.shadows.processesAlone]);
  return regulator.leases.servers.choose(regulator.step.now, regulator.dependencies.random, avoid, {
    loadOf: loadsOf(regulator),
  })?.server;
}
