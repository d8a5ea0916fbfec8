/** Display text for blocked and allowed names. Pure. */
import { quarantineReasons } from "@redoubt/shared";
import { inert } from "../../text/inert.ts";
import { reasonTitles } from "../quarantine/words.ts";

export interface Sender {
  readonly kind: "client" | "address";
  readonly name: string;
}

export const senderTypes = ["client", "user", "address", "network"] as const;

/** A single IPv6 host is blocked as its /64. End users of an application are principals, like clients. */
export function typeOf({ kind, name }: Sender): (typeof senderTypes)[number] {
  if (kind === "client") return /^(user|anonymous):/.test(name) ? "user" : "client";
  return name.includes("/") && !(name.includes(":") ? /\/64$/ : /\/32$/).test(name) ? "network" : "address";
}

export const nameOf = (sender: Sender): string => `${typeOf(sender)} ${inert(sender.name)}`;

/** A cause detected by the cluster has a title; a reason that a user entered is shown as typed. */
export function causeTitle(reason: string): string {
  const known = quarantineReasons.find((each) => each === reason);
  return known ? reasonTitles[known] : inert(reason);
}

const COMMANDS = {
  block: "redoubt block add",
  unblock: "redoubt block remove",
  allow: "redoubt block allow-list add",
  disallow: "redoubt block allow-list remove",
};

const shellSafe = (name: string): string => (/^\w[\w.:/@-]*$/.test(name) ? name : "NAME");

/** The command for a manual block or allow; a name that is not plain is left for the user to fill in. */
export function orderCommand(verb: "block" | "allow", name: string, flag: string): string {
  return `npx ${COMMANDS[verb]} ${shellSafe(name)} ${flag} --reason "…"`;
}

/** The command that removes an entry, distinguishing an address from a client of the same name. */
export function liftCommand(verb: "unblock" | "disallow", { kind, name }: Sender): string {
  return `npx ${COMMANDS[verb]} ${shellSafe(name)} --${kind} --reason "…"`;
}
