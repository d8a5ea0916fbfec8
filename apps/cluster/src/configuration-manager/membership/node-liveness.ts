/** Decides from the silence of a node's agent whether the node is down. A slow agent alone does not show that. */
import { livenessAfter } from "@redoubt/protocol";
import type { NodeState } from "@redoubt/shared";
import { REPORT_PERIOD_MS } from "../../runtime/report-period.ts";

/** Nothing restarts the servers of a node whose agent hangs, so after this long it counts as down in any case. */
const AGENT_SILENCE_MAX_MS = 60_000;

export interface NodeEvidence {
  readonly agentSilentMs: number;
  /** Since the latest report of any server on the node; Infinity if there was none. */
  readonly serversSilentMs: number;
  /** If no agent at all has reported to this manager, the cause is unlikely to be this node. */
  readonly hasAgentReported: boolean;
}

/** Undefined while the agent reports on time. */
export function judgeSilentNode(evidence: NodeEvidence): { state: NodeState; cause: string } | undefined {
  const { agentSilentMs, serversSilentMs, hasAgentReported } = evidence;
  const liveness = livenessAfter(agentSilentMs, REPORT_PERIOD_MS);
  if (liveness === "up") return undefined;
  // The last reports of a lost machine's processes are up to one period apart.
  const outlastAgent = livenessAfter(agentSilentMs - serversSilentMs, REPORT_PERIOD_MS) !== "up";
  const serversReport = outlastAgent && livenessAfter(serversSilentMs, REPORT_PERIOD_MS) !== "down";
  const isUncertain = (serversReport || !hasAgentReported) && agentSilentMs < AGENT_SILENCE_MAX_MS;
  const silence = `its agent has been silent for ${(agentSilentMs / 1000).toFixed(1)} s`;
  return {
    state: isUncertain ? "suspect" : liveness,
    cause: serversReport ? `${silence}, although its servers report` : silence,
  };
}
