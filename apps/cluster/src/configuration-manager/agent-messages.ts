/** Routes the control messages of node agents to the manager's parts. */
import type { ControlMessage, HealthReportMessage } from "@redoubt/shared";
import type { ServerProcess } from "../runtime/server-process.ts";
import type { Detectors } from "./incidents/detectors/detectors.ts";
import type { HealthHistory } from "./overview/health/health-history.ts";
import type { BaseParts } from "./links/base-parts.ts";
import type { CertificateIssuer } from "./membership/certificates.ts";
import { invalidField } from "./cluster/nodes/agent-reports.ts";
import type { Agents } from "./cluster/nodes/agents.ts";
import type { NodeRecords } from "./cluster/nodes/node-records.ts";
import type { ProcessControl } from "./cluster/servers/process-control.ts";

export interface AgentMessageParts extends BaseParts<"registry" | "membership" | "regulator"> {
  readonly server: Pick<ServerProcess, "log">;
  readonly nodes: NodeRecords;
  readonly agents: Agents;
  readonly history: HealthHistory;
  readonly detectors: Detectors;
  readonly certificates: CertificateIssuer;
  readonly control: ProcessControl;
}

export function takeAgentMessage(parts: AgentMessageParts, node: string, message: ControlMessage): void {
  if (!parts.registry.node(node) || parts.nodes.isLockedOut(node)) return;
  if (message.kind === "call" || message.kind === "callReply") parts.agents.take(node, message);
  if (message.kind !== "healthReport" && message.kind !== "certify") return;
  const field = parts.nodes.isHere(node) ? undefined : invalidField(message);
  if (field !== undefined) parts.server.log.warn({ node, kind: message.kind, field }, "ignoring an invalid message");
  else if (message.kind === "certify") void parts.control.certify(node, message);
  else if (!parts.registry.isOutdated(node, message)) takeReport(parts, node, message);
}

function takeReport(parts: AgentMessageParts, node: string, received: HealthReportMessage): void {
  const { nodes, certificates, membership } = parts;
  const isLocal = nodes.isLocal(node);
  // A reported serial is revoked when its process exits, so a host must not be able to name another host's.
  const servers = received.servers
    .filter(({ server }) => membership.nodeOf(server) === node)
    .map((report) => (isLocal || certificates.wasGivenTo(node, report.serial) ? report : { ...report, serial: "" }));
  const message = { ...received, servers };
  for (const { server, incarnation, serial } of servers) certificates.noteSerial(server, incarnation, serial);
  parts.registry.takeReport(node, message);
  parts.history.takeReport(node, message);
  parts.detectors.take(node, message.detectors);
  membership.bringUpToDate(node, message.membershipVersion);
  parts.regulator.configureSoon();
}
