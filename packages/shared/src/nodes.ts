/** The nodes of a cluster, as the configuration manager records them (docs/operate/hosts.md). */
import { componentOf, type ServerComponent } from "./components.ts";

export interface NodeRecord {
  readonly name: string;
  /** The IP address or DNS name at which other nodes reach it. */
  readonly address: string;
  /** Of its agent. */
  readonly port: number;
  /** The components whose servers it may run. */
  readonly roles: readonly ServerComponent[];
  /** Nodes of one failure domain may fail together. */
  readonly domain: string;
  readonly slots: number;
  /** `leaving`: still a member, while its servers are moved away. */
  readonly state: "active" | "leaving" | "removed";
  /** Milliseconds since 1970; null for a node in the first host's data folder. */
  readonly joinedAt: number | null;
  /** The public node key (Ed25519, PEM); empty until the node has one. */
  readonly key: string;
  /** The only server that it may run, if it is reserved for one. */
  readonly server?: string | undefined;
}

/** The short names of roles, which the command line accepts besides the components' names. */
export const NODE_ROLES = {
  manager: "configuration-manager",
  regulator: "traffic-regulator",
  master: "state-master",
  replica: "state-replica",
  execution: "execution-server",
  acceptance: "acceptance-test-server",
} as const satisfies Record<string, ServerComponent>;

/** A manager's host holds the certificate authority, so that role is never a default. */
export const DEFAULT_NODE_ROLES: readonly ServerComponent[] = Object.values(NODE_ROLES).filter(
  (role) => role !== "configuration-manager",
);

export const shortRoles = (roles: readonly ServerComponent[]): string[] =>
  Object.entries(NODE_ROLES).flatMap(([short, role]) => (roles.includes(role) ? [short] : []));

export const DEFAULT_NODE_SLOTS = 32;

/** The process that restarts the agent of a joined host. */
export const NODE_KEEPER = "node-keeper";

const LABEL = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;
/** A node's name is also that of its agent's certificate, process record and log. */
const RESERVED = /^(console(-web)?|postgres-(auth|manager|master-\d+)|node-keeper|endpoints|drills?|backup|unknown)$/;

/** What was expected instead; undefined if a node may have this name. */
export function nodeNameProblem(name: string): string | undefined {
  if (!LABEL.test(name)) return "expected 1 to 63 lower-case letters, digits and inner hyphens";
  const isTaken = RESERVED.test(name) || componentOf(name) !== undefined || name in Object.prototype;
  return isTaken ? `expected another name: ${name} is reserved for one of Redoubt's processes` : undefined;
}

export const FAILURE_DOMAIN = /^[A-Za-z0-9][A-Za-z0-9._-]{0,252}$/;
export const FAILURE_DOMAIN_EXPECTED = "expected 1 to 253 letters, digits, '.', '_' or '-'";
