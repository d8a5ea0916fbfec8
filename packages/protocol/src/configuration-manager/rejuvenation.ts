/**
 * Chooses the next process to replace with a clean one. Replacing a process removes any intruder in it, so its age
 * bounds how long an undetected intruder can have stayed. Pure: it takes the current state and returns one step.
 *
 * Servers are replaced one at a time, component by component. A group must still tolerate a fault while one server is
 * down; if it would not, temporary servers are added first and removed when the component is done. If none can be
 * added, the remaining servers do the work for the few seconds of the restart. A single server, whose clients would
 * notice, is then replaced only at an administrator's request.
 */
import type { ServerName } from "@redoubt/shared";
import type { ServerComponent } from "./placement.ts";

export interface RenewableServer {
  readonly server: ServerName;
  readonly component: ServerComponent;
  /** When its process began, milliseconds since 1970; undefined while there is none. */
  readonly startedAt: number | undefined;
}

/** A component's current spare fault tolerance. */
export interface Leeway {
  /** Faults that its servers tolerate now, and by design. */
  readonly now: number;
  readonly byDesign: number;
  /** Temporary servers: present, possible, or the reason why they are not. */
  readonly standIns: "there" | "possible" | { readonly because: string };
}

export interface RenewalQuestion {
  readonly servers: readonly RenewableServer[];
  readonly asked: ReadonlySet<ServerName>;
  /** The manager that is calling. */
  readonly self?: ServerName;
  /** Processes older than this are replaced; 0 for none. */
  readonly periodMs: number;
  readonly wall: number;
  readonly leewayOf: (component: ServerComponent) => Leeway;
  /** Whether its group can do without it during a restart. */
  readonly isSpare: (server: ServerName) => boolean;
}

export type RenewalStep =
  | { readonly kind: "nothing" }
  | { readonly kind: "renew"; readonly server: ServerName }
  /** Add temporary servers, or remove them once all processes have been replaced. */
  | { readonly kind: "standIn" | "standDown"; readonly component: ServerComponent }
  | { readonly kind: "postpone"; readonly server: ServerName; readonly because: string };

/** Managers go last, and the one that runs the rejuvenation after the others, so that there is only one takeover. */
const LAST: ServerComponent = "configuration-manager";

export function nextRenewal(question: RenewalQuestion): RenewalStep {
  const { servers, asked, self, periodMs, wall, leewayOf, isSpare } = question;
  const components = [...new Set(servers.map(({ component }) => component))];
  const leeways = new Map(components.map((component) => [component, leewayOf(component)]));
  const isSpared = (component: ServerComponent): boolean => leeways.get(component)?.standIns === "there";
  const isOld = ({ startedAt }: RenewableServer): boolean =>
    periodMs > 0 && startedAt !== undefined && wall - startedAt >= periodMs;
  const due = servers.filter((each) => asked.has(each.server) || isOld(each));
  const oldest = new Map(components.map((component) => [component, oldestOf(due, component)]));
  const rank = ({ server, component }: RenewableServer): number => {
    if (component === LAST) return server === self ? 4 : 3;
    return isSpared(component) ? 0 : asked.has(server) ? 1 : 2;
  };
  due.sort(
    (left, right) =>
      rank(left) - rank(right) ||
      (oldest.get(left.component) ?? 0) - (oldest.get(right.component) ?? 0) ||
      (left.startedAt ?? 0) - (right.startedAt ?? 0),
  );
  const idle = components.find((component) => isSpared(component) && due.every((each) => each.component !== component));
  if (idle !== undefined) return { kind: "standDown", component: idle };
  let postponed: RenewalStep = { kind: "nothing" };
  for (const { server, component } of due) {
    const step: RenewalStep = isSpare(server)
      ? stepFor(server, component, asked.has(server), leeways.get(component))
      : { kind: "postpone", server, because: "its group cannot spare it" };
    if (step.kind !== "postpone") return step;
    if (postponed.kind === "nothing") postponed = step;
  }
  return postponed;
}

const oldestOf = (servers: readonly RenewableServer[], component: ServerComponent): number =>
  Math.min(...servers.filter((each) => each.component === component).map(({ startedAt }) => startedAt ?? 0));

function stepFor(
  server: ServerName,
  component: ServerComponent,
  isAsked: boolean,
  leeway: Leeway | undefined,
): RenewalStep {
  const { now, byDesign, standIns } = leeway ?? { now: 0, byDesign: 0, standIns: "possible" };
  // Requests do not need a manager, and a group with a server down would not finish growing.
  if (now > 1 || standIns === "there" || component === LAST || now < byDesign) return { kind: "renew", server };
  if (standIns === "possible") return { kind: "standIn", component };
  if (byDesign > 0 || isAsked) return { kind: "renew", server };
  return { kind: "postpone", server, because: `no temporary server can replace it: ${standIns.because}` };
}
