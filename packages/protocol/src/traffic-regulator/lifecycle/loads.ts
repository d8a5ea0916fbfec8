/**
 * Computes an execution server's load: its running requests, shadow runs and waiting requests, as a share of its
 * capacity. The regulator counts these itself, because a server could lie about them.
 */
import type { ServerName } from "@redoubt/shared";
import type { Domain, ExecutionServer } from "../leases/index.ts";
import type { LifecycleContext } from "./state.ts";

/** 1: as much as it may hold; more where requests wait. */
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

/** Another holder for a domain: not beside a shadow run that needs its process alone, where that can be helped. */
export function chooseHolder(regulator: LifecycleContext, domain: Domain): ServerName | undefined {
  const avoid = new Set([domain.holder, ...regulator.attribution.shadows.processesAlone]);
  return regulator.leases.servers.choose(regulator.step.now, regulator.dependencies.random, avoid, {
    loadOf: loadsOf(regulator),
  })?.server;
}
