/** The connections that a release's pods need, derived from the message table. The chart makes its NetworkPolicies of them. */
import {
  type Component,
  MAY_SEND,
  MAY_SEND_CONTROL,
  SERVER_COMPONENTS,
  type ServerComponent,
  shortRoles,
} from "@redoubt/shared";
import { portsOf, serversMax } from "../../runtime/ports.ts";
import { maySend } from "../../runtime/wire.ts";
import { POD_PORT_BASE } from "./pod-settings.ts";

interface PortRange {
  readonly port: number;
  readonly endPort?: number;
}

const ports = portsOf(POD_PORT_BASE);
const MANAGER = "configuration-manager";

/** The table lets agents call each other, but they never do, and ignore such calls. */
const sends = (from: Component, to: Component): boolean =>
  !(from === "node-agent" && to === "node-agent") &&
  [...Object.keys(MAY_SEND_CONTROL), ...(MAY_SEND[to]?.[from] ?? [])].some((kind) => maySend(kind, from, to));

/** Links are one-way, so the sender connects. Every pod has an agent besides its server. */
function portsBetween(from: ServerComponent, to: ServerComponent): PortRange[] {
  const reaches = (receiver: Component): boolean => sends(from, receiver) || sends("node-agent", receiver);
  return [
    ...(reaches(to) ? [{ port: ports.server(to, 1), endPort: ports.server(to, serversMax(to)) }] : []),
    ...(reaches("node-agent") ? [{ port: ports.agent }] : []),
    ...(to === MANAGER ? [{ port: ports.join }] : []),
    ...(from === MANAGER && to === MANAGER ? [{ port: ports.managerRelay }] : []),
    ...(from === MANAGER && to === "traffic-regulator" ? [{ port: ports.drillTunnel }] : []),
  ];
}

/** The text of deploy/helm/links.yaml. */
export function networkLinksText(): string {
  const roleOf = (component: ServerComponent): string => shortRoles([component]).join();
  const lines = SERVER_COMPONENTS.flatMap((from) =>
    SERVER_COMPONENTS.flatMap((to) => {
      const open = portsBetween(from, to);
      return open.length === 0 ? [] : [`  - ${JSON.stringify({ from: roleOf(from), to: roleOf(to), ports: open })}`];
    }),
  );
  const head = [
    "# Generated from packages/shared/src/messages/table.ts and control.ts. To update it, run:",
    "#   npx vitest run network-links --update",
    "links:",
  ];
  return `${[...head, ...lines].join("\n")}\n`;
}
