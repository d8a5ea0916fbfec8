/** The flags that describe a host, shared by `up`, `join` and `node invite`. */
import { NODE_ROLES, type ServerComponent } from "@redoubt/shared";
import { type Command, InvalidArgumentError } from "commander";

export interface RoleOptions {
  readonly roles?: ServerComponent[];
  readonly domain?: string;
}

export interface AddressOptions {
  readonly address?: string;
  readonly bind?: string;
  readonly allowUnseparated?: boolean;
}

const ROLE_NAMES = Object.keys(NODE_ROLES).join(", ");

function roles(text: string, previous: readonly ServerComponent[] = []): ServerComponent[] {
  const named = text.split(",").map((word) => {
    const [, role] = Object.entries(NODE_ROLES).find((names) => names.includes(word.trim())) ?? [];
    if (role === undefined) throw new InvalidArgumentError(`expected a comma-separated list of ${ROLE_NAMES}`);
    return role;
  });
  return [...new Set([...previous, ...named])];
}

export const withRoleOptions = (command: Command, defaultRoles: string): Command =>
  command
    .option("--roles <list>", `which servers the host may run: ${ROLE_NAMES} (default: ${defaultRoles})`, roles)
    .option("--domain <name>", "its failure domain, such as a rack or a zone (default: a domain of its own)");

export const withAddressOptions = (command: Command): Command =>
  command
    .option("--address <address>", "IP address or DNS name at which other hosts reach this one")
    .option("--bind <address>", "IP address on which its servers listen (default: --address, or 0.0.0.0 for a name)")
    .option(
      "--allow-unseparated",
      "run servers even if this host cannot separate them, so that an intruder in one can read all its keys and data",
    );
