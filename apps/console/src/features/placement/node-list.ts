/** The nodes' records, and the words for their roles. */
import { useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useBackgroundRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";

export type NodeList = Answers["nodes"]["list"];
export type ListedNode = NodeList["nodes"][number];
export type NodeRole = ListedNode["roles"][number];

/** The words are those of `--roles`. */
export const nodeRoles: readonly { role: NodeRole; word: string; hint: string }[] = [
  { role: "execution-server", word: "execution", hint: "Runs the application's untrusted code." },
  { role: "acceptance-test-server", word: "acceptance", hint: "Runs acceptance tests, in the basic profile." },
  { role: "state-replica", word: "replica", hint: "Stores all of the application's data." },
  { role: "state-master", word: "master", hint: "Votes on leases and stores metadata." },
  { role: "traffic-regulator", word: "regulator", hint: "Serves clients, and gets the user key." },
  { role: "configuration-manager", word: "manager", hint: "Gets the certificate authority and all secrets." },
];

export const defaultRoles = nodeRoles.flatMap(({ role }) => (role === "configuration-manager" ? [] : [role]));

export const roleWords = (roles: readonly NodeRole[]): string[] =>
  nodeRoles.flatMap(({ role, word }) => (roles.includes(role) ? [word] : []));

export function rolesText(roles: readonly NodeRole[]): string {
  if (!defaultRoles.every((role) => roles.includes(role))) return roleWords(roles).join(", ");
  return roles.includes("configuration-manager") ? "all" : "all but manager";
}

export const useNodeList = (): NodeList | undefined =>
  useQuery({ ...useTRPC().nodes.list.queryOptions(), refetchInterval: beatMs }).data;

/** Options for a change of nodes. */
export const useNodesRefresh = () => useBackgroundRefresh(useTRPC().nodes.pathKey());
