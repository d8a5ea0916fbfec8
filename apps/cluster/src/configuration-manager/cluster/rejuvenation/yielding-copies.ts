/** Has the temporary servers of a rejuvenation copy their data at a low CPU priority, because no fault tolerance waits for it. */
import { yieldCpu } from "../../../node-agent/requests/yield-cpu.ts";
import { startedAtOf } from "../../../runtime/incarnation.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import type { Degrees } from "../../replication/degrees/degrees.ts";
import type { Agents } from "../nodes/agents.ts";

/** A shorter copy is not worth slowing down. */
const LEFT_MS_MIN = 10_000;
/** How long a temporary server copies at a low priority at most. @limit Administration */
const COPY_YIELD_MS = 3_600_000;
const AGENT_TIMEOUT_MS = 2_000;

export interface YieldingParts extends BaseParts<"registry"> {
  readonly agents: Pick<Agents, "ask">;
  readonly degrees: Pick<Degrees, "statusOf" | "surge">;
}

/** To be called once a second. A copy that stops advancing gets its usual priority back. */
export function yieldCopies({ registry, agents, degrees }: YieldingParts, now: number): void {
  for (const { server, node, component, progress, report } of registry.servers) {
    if (!progress?.isAdvancing || progress.task === "replay" || progress.task === "snapshot") continue;
    const ageMs = now - ((report && startedAtOf(report.incarnation)) ?? 0);
    if ((progress.leftMs ?? 0) < LEFT_MS_MIN || ageMs > COPY_YIELD_MS) continue;
    if (!degrees.surge.has(component) || degrees.statusOf(component).faultsToleratedNow < 1) continue;
    registry.noteYielding(server);
    // An agent of an earlier release refuses, and the copy keeps its priority.
    agents.ask(node, yieldCpu, server, { timeoutMs: AGENT_TIMEOUT_MS }).catch(() => undefined);
  }
}
