/**
 * One malformed request. A server that must learn of its failure is down for half a minute, from the moment the
 * regulator detects the failure and before any message about it is sent.
 */
import type { ServerName } from "@redoubt/shared";
import type { Stage } from "../../faults/faults.ts";
import { CALM } from "../../runtime/network.ts";
import type { WorldPlan } from "../../world-plan.ts";

export const DOWN_MS = 30_000;
const AFTERWARDS_MS = 8_000;

export type Absent = "configuration manager" | "masters" | "replicas" | "regulator";

const REGULATOR = "traffic-regulator-1";
const MANAGER = "configuration-manager-1";

export interface Failure {
  /** Execution server whose attempt failed. */
  readonly server: ServerName;
  readonly requestId: string;
}

/** `failed` is called at that moment. */
export const oneDown =
  (absent: Absent, failed: (failure: Failure) => void = () => undefined) =>
  (plan: WorldPlan): WorldPlan => ({
    ...plan,
    shape: {
      ...plan.shape,
      profile: "optimized",
      faultsTolerated: 1,
      replicas: 3,
      masters: 3,
      // Three distinct processes must fail on the request, even if the first is not replaced.
      executionServers: 4,
    },
    clients: [
      { name: "honest-1", operations: 40, attacks: [], thinkMs: 1_500 },
      { name: "attacker-1", operations: 1, attacks: ["plunder"] },
    ],
    safetyPhaseMs: DOWN_MS + AFTERWARDS_MS,
    faults: {
      network: CALM,
      events: [{ kind: "script", atMs: 1, lastsMs: 0, run: (stage) => armAbsence(stage, absent, failed) }],
    },
    behavioursOf: () => [],
    faultyReplicas: new Set(),
  });

function armAbsence(stage: Stage, absent: Absent, failed: (failure: Failure) => void): void {
  let failure: Failure | undefined;
  const notice = (effect: { readonly kind: string }): boolean => {
    failure = failureIn(effect);
    return failure !== undefined;
  };
  stage.hosts.get(REGULATOR)?.crashAfter(0, notice, () => {
    if (failure) failed(failure);
    if (absent === "regulator") stage.crash(REGULATOR, DOWN_MS, "killed");
    else stage.later(DOWN_MS, stage.cut(linksOf(stage, absent)));
  });
}

function failureIn(effect: { readonly kind: string }): Failure | undefined {
  if (effect.kind !== "publish") return undefined;
  const { fact } = effect as unknown as { readonly fact: { readonly kind: string } & Failure };
  return fact.kind === "attemptFailed" ? { server: fact.server, requestId: fact.requestId } : undefined;
}

/** All links to and from them. */
function linksOf({ hosts }: Stage, absent: Exclude<Absent, "regulator">): [ServerName, ServerName][] {
  const everybody = [...hosts.keys(), MANAGER];
  const prefix = { "configuration manager": MANAGER, masters: "state-master-", replicas: "state-replica-" }[absent];
  const isDown = (server: ServerName): boolean => server.startsWith(prefix);
  return everybody.filter(isDown).flatMap((away) =>
    everybody
      .filter((other) => !isDown(other))
      .flatMap((other): [ServerName, ServerName][] => [
        [away, other],
        [other, away],
      ]),
  );
}
