/** Where a node looks for the active manager's join port. */
import type { DirectoryMessage } from "@redoubt/shared";
import { portsOf } from "../ports.ts";
import { type Endpoint, parseEndpoint } from "./addresses.ts";

/** The manager that was last active, then the others of the directory, then those given to `redoubt join`. */
export function knownManagers(
  directory: Pick<DirectoryMessage, "peers" | "manager"> | undefined,
  { portBase, managers = [] }: { readonly portBase: number; readonly managers?: readonly string[] },
): Endpoint[] {
  const listed = (directory?.peers ?? [])
    .filter(({ component }) => component === "configuration-manager")
    .sort((left, right) => Number(right.server === directory?.manager) - Number(left.server === directory?.manager))
    .map(({ address }) => ({ address, port: portsOf(portBase).join }));
  return [...listed, ...managers.flatMap((text) => parseEndpoint(text) ?? [])];
}
