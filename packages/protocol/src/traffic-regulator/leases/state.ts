/** What this room knows, the regulator as far as it sees it, and questions to members and masters. */
import type { AnswerAgainMessage, MessagesTo, RequestId, ServerName } from "@redoubt/shared";
import { sendTo } from "../context.ts";
import type { PendingRequest, Regulator as WithLogs } from "../logs/index.ts";
import type { OverloadRules, RegulatorRecord, TrafficRegulatorDependencies } from "../types.ts";
import { EpochWishes } from "./epoch-changes.ts";
import { LeaseMoves } from "./lease-moves.ts";
import { MastersLink } from "./masters-link.ts";
import { type Domain, PlacementTable } from "./placement.ts";
import { ExecutionServers } from "./servers.ts";
import { TicketKeys } from "./tickets.ts";

export type Ask = AnswerAgainMessage["requests"][number];

export interface Leases {
  readonly keys: TicketKeys;
  readonly link: MastersLink;
  readonly servers: ExecutionServers;
  readonly placement: PlacementTable;
  readonly wishes: EpochWishes;
  readonly moves: LeaseMoves;
  /** When each member was heard from last. */
  readonly heard: Map<ServerName, number>;
  /** Since when each member has answered without a gap. */
  readonly steadySince: Map<ServerName, number>;
  readonly probedAt: Map<ServerName, number>;
  readonly keySentAt: Map<ServerName, number>;
  /** A request that every member holds: asking for it again shows who is alive. */
  lastReleased: { readonly requestId: RequestId; readonly attempt: number } | undefined;
  /** Questions of this step, sent together at its end. */
  readonly asks: Map<ServerName, Map<RequestId, Ask>>;
  placementSavedThrough: number;
  /** The newest record of that kind. */
  savedPlacement: Extract<RegulatorRecord, { kind: "placement" }> | undefined;
}

export interface Regulator extends WithLogs {
  readonly leases: Leases;
}

export const openLeases = (
  { makeKey }: TrafficRegulatorDependencies,
  masters: readonly ServerName[],
  overload: OverloadRules | undefined,
): Leases => ({
  keys: new TicketKeys(makeKey),
  link: new MastersLink(masters, makeKey()),
  servers: new ExecutionServers(),
  placement: new PlacementTable(),
  wishes: new EpochWishes(),
  moves: new LeaseMoves(overload),
  heard: new Map(),
  steadySince: new Map(),
  probedAt: new Map(),
  keySentAt: new Map(),
  lastReleased: undefined,
  asks: new Map(),
  placementSavedThrough: 0,
  savedPlacement: undefined,
});

export function sendToMasters(regulator: Regulator, message: MessagesTo["state-master"]): void {
  for (const master of regulator.leases.link.addressees(regulator.turn.now))
    sendTo(regulator, "state-master", master, message);
}

/** Asks a member about a request at the end of the step; several questions about one request become one. */
export function askMember(regulator: Regulator, member: ServerName, ask: Ask): void {
  let asks = regulator.leases.asks.get(member);
  if (!asks) {
    asks = new Map();
    regulator.leases.asks.set(member, asks);
  }
  const other = asks.get(ask.requestId);
  const pending = regulator.logs.pending(ask.requestId);
  asks.set(ask.requestId, {
    ...ask,
    ...(pending === undefined ? {} : { admittedAt: pending.record.admittedAt }),
    ...(pending?.current?.divergence === undefined ? { undisputed: true } : {}),
    test: ask.test || other?.test === true,
    reply: ask.reply || other?.reply === true,
    escalate: ask.escalate || other?.escalate === true,
  });
}

/** The domain all clusters of the request are in; undefined when they are in several. */
export function domainOf(regulator: Regulator, request: PendingRequest): Domain | undefined {
  const { placement } = regulator.leases;
  const domain = placement.domainOf(request.home);
  for (const cluster of request.clusters) if (placement.domainOf(cluster) !== domain) return undefined;
  return domain;
}

/** Settled, and opened in this regulator's own time: no ticket of an earlier one is alive in it. */
export const isUsable = (regulator: Regulator, domain: Domain | undefined): domain is Domain =>
  domain?.settled === true &&
  regulator.epoch > 0 &&
  domain.epoch > regulator.epoch &&
  !regulator.demoted &&
  !regulator.leases.moves.holds(regulator.leases.placement, domain);
