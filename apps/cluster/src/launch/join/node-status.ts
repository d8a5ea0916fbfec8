/** The state of a joined host: its own processes, and what the manager says about it. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { MembershipMessage, ServerReport } from "@redoubt/shared";
import { isAlive, readProcessRecord } from "../../adapters/supervisor/index.ts";
import { folderClaim } from "../../node-agent/folder-claim.ts";
import { SavedReports } from "../../node-agent/saved-reports.ts";
import type { NodeFile } from "../../runtime/configuration/node-file.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { trustedPins } from "../../runtime/identity-files.ts";
import { type CheckedIn, checkInAt } from "../../runtime/joining/client.ts";
import { knownManagers } from "../../runtime/joining/known-managers.ts";
import { JoinRefusal } from "../../runtime/joining/protocol.ts";
import { readMembership } from "../../runtime/membership-file.ts";

export interface JoinedStatus {
  readonly data: string;
  readonly cluster: string;
  readonly node: Pick<NodeFile, "name" | "address" | "roles">;
  /** Null if the agent is not running. */
  readonly agentPid: number | null;
  /** Null if no manager answered. */
  readonly manager: string | null;
  /** Why the node does not take part in the cluster; null if it does. */
  readonly problem: string | null;
  readonly isRemoved: boolean;
  readonly servers: { name: string; pid: number | null; state: string; separation?: ServerReport["separation"] }[];
}

function storedMembership(data: string, { name }: NodeFile): MembershipMessage | undefined {
  const layout = dataLayout(data);
  const key = readFileSync(join(layout.tls(name, name), "membership-key.pem"), "utf8");
  return readMembership(layout.membership(name), key);
}

/** Asks the active manager about this node, without asking for a certificate. With an address, it also changes that. */
export function askManager(data: string, node: NodeFile, address?: string, isStarting = false): Promise<CheckedIn> {
  const nodeKeyPem = readFileSync(dataLayout(data).nodeKey, "utf8");
  const managers = knownManagers(storedMembership(data, node)?.directory, node);
  const member = { cluster: node.cluster, node: node.name, isJoined: true };
  return checkInAt(managers, {
    pin: trustedPins(data, node.name),
    member,
    nodeKeyPem,
    serial: "",
    address,
    folder: folderClaim(data, isStarting),
  });
}

export async function joinedStatus(data: string, node: NodeFile): Promise<JoinedStatus> {
  const layout = dataLayout(data);
  const answer = await askManager(data, node).catch((error: unknown) => {
    if (error instanceof JoinRefusal) return error;
    throw error;
  });
  const pidOf = (name: string): number | null => {
    const record = readProcessRecord(layout.run, name);
    return record && isAlive(record) ? record.pid : null;
  };
  const agentPid = pidOf(node.name);
  const reports = [...new SavedReports(layout.nodeFolder(node.name)).read().values()];
  const isRefused = answer instanceof JoinRefusal;
  const unlinked = `the manager and the agent cannot reach each other; check that ${node.address} is this host's address, and that ports ${node.portBase + 4} to ${node.portBase + 69} are open between the hosts (see docs/operate/running.md#ports)`;
  const ofAgent = agentPid === null ? "the agent is not running" : isRefused || answer.isLinked ? null : unlinked;
  return {
    data,
    cluster: node.cluster,
    node: { name: node.name, address: node.address, roles: isRefused ? node.roles : answer.node.roles },
    agentPid,
    manager: isRefused ? null : answer.manager,
    problem: isRefused ? answer.message : ofAgent,
    isRemoved: node.isRemoved === true || (isRefused && answer.code === "removed"),
    servers: reports.map(({ server: name, state, separation }) => {
      const pid = pidOf(name);
      const isGone = pid === null && (agentPid === null || state === "running");
      return { name, pid, state: isGone ? "stopped" : state, ...(pid !== null && separation && { separation }) };
    }),
  };
}
