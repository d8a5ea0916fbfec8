/** Checks the addresses and certificate files of a change on the hosts that will use them. */
import { addressProblem, certificateProblem } from "../../../node-agent/requests/setting-checks.ts";
import { checkAddress, checkCertificate } from "../../../runtime/calls/setting-operations.ts";
import type { ClusterFile } from "../../../runtime/configuration/cluster-file.ts";
import { isWildcard } from "../../../runtime/joining/addresses.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import type { Agents } from "../nodes/agents.ts";
import type { NodeRecords } from "../nodes/node-records.ts";
import { invalidSetting } from "./values.ts";

const ANSWER = { timeoutMs: 5_000 };

export interface HostCheckParts extends BaseParts<"server" | "registry" | "membership"> {
  readonly nodes: NodeRecords;
  readonly agents: Agents;
}

/** The nodes of the other hosts that are up and have a manager. The first host always reads the files itself. */
function otherHosts({ nodes, registry, membership }: HostCheckParts): string[] {
  const withManager = membership.of("configuration-manager").map(({ node }) => node);
  return registry.nodes
    .filter(({ name, state }) => state === "up" && !nodes.isHere(name))
    .map(({ name }) => name)
    .filter((name) => withManager.includes(name) || nodes.isLocal(name));
}

/** Throws an AdministrationError that names the setting and the cause. */
export async function checkOnHosts(parts: HostCheckParts, before: ClusterFile, after: ClusterFile): Promise<void> {
  const { server, agents, nodes } = parts;
  const unchecked = ({ message }: Error): string => `the host could not be checked: ${message}`;
  const listeners = [
    { names: ["client-address", "tls-cert"], was: before.door, is: after.door },
    { names: ["admin-address", "admin-tls-cert"], was: before.remote, is: after.remote },
  ] as const;
  for (const { names, was, is } of listeners) {
    const { address, tls } = is ?? {};
    if (address !== undefined && address !== was?.address) {
      // A host that lacks the address listens on its own instead, so one host that has it is enough.
      const asked = otherHosts(parts).map((node) => agents.ask(node, checkAddress, address, ANSWER).catch(unchecked));
      const problems = await Promise.all([addressProblem(address), ...asked]);
      if (!problems.includes(null) && (isWildcard(address) || nodes.all.every((node) => node.address !== address)))
        throw invalidSetting(names[0], `an address of a manager's host expected, or 0.0.0.0 for all: ${problems[0]}`);
    }
    if (!tls || (tls.certificate === was?.tls?.certificate && tls.key === was.tls.key)) continue;
    const refuse = (node: string, problem: string | null): void => {
      if (problem !== null) throw invalidSetting(names[1], `${problem}, on ${node}`);
    };
    refuse(server.environment.node, certificateProblem(server.environment.data, tls));
    for (const node of otherHosts(parts)) {
      // A host that has just been lost counts as up for a few seconds, above all after a manager's failover.
      const unlessLost = (error: Error): string | null => (otherHosts(parts).includes(node) ? unchecked(error) : null);
      refuse(node, await agents.ask(node, checkCertificate, tls, ANSWER).catch(unlessLost));
    }
  }
}
