/**
 * How loaded an execution server is: what runs there, what is tried there in shadow runs and what waits for it, as a
 * share of what it may hold at a time. Counted here and not asked of the servers, which might lie about it.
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
