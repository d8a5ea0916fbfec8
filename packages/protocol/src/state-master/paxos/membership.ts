/**
 * Pure functions on the set of voters. A voter ID (`seat`) belongs to a journal, not to a server. ADR 0011 explains why
 * membership changes are safe.
 */
import {
  FIRST_IDENTITY,
  type MasterMembership,
  type MasterVoter,
  NO_VOTE,
  type PaxosEntry,
  type ServerName,
  type Slot,
} from "@redoubt/shared";
import { majority } from "../../quorum.ts";
import { compareBallots } from "./ballot.ts";
import type { Machine } from "./machine.ts";

export const firstMembership = (servers: readonly ServerName[]): MasterMembership => ({
  seats: servers.map((server, seat) => ({ server, identity: FIRST_IDENTITY, seat })),
  nextSeat: servers.length,
});

/** Undefined for a server that is no member, or not under this identity. */
export const voterIdOf = (
  { seats }: MasterMembership,
  server: ServerName,
  identity: string | undefined,
): MasterVoter | undefined =>
  seats.find((seat) => seat.server === server && seat.identity === (identity ?? FIRST_IDENTITY));

export const isVoting = ({ seats }: MasterMembership, server: ServerName): boolean =>
  seats.some((seat) => seat.server === server);

export const quorumOf = ({ seats }: MasterMembership): number => majority(seats.length);

/** The same membership with a new journal for this server, under a voter ID that was never used. */
export function withVoter(masters: MasterMembership, server: ServerName, identity: string): MasterMembership {
  const seat = { server, identity, seat: masters.nextSeat };
  const others = masters.seats.filter((other) => other.server !== server);
  return { seats: [...others, seat], nextSeat: masters.nextSeat + 1 };
}

export const withoutServer = (masters: MasterMembership, server: ServerName): MasterMembership => ({
  seats: masters.seats.filter((seat) => seat.server !== server),
  nextSeat: masters.nextSeat,
});

export const isIdentity = (identity: string | undefined): identity is string =>
  identity !== undefined && identity !== NO_VOTE;

/**
 * How far a candidate may repropose recovered entries under the membership it knows: through the first membership
 * change among them, because the new members decide the rest. A later entry proposed under the old membership by a
 * higher ballot proves that the change was never decided, and its slot is then left empty.
 */
export function cutAtMembership<Command>(
  recovered: Map<Slot, PaxosEntry<Command>>,
  barrier: Slot,
): { readonly through: Slot; readonly refuted: ReadonlySet<Slot> } {
  const refuted = new Set<Slot>();
  const changes = [...recovered.values()].filter(({ masters }) => masters).sort((a, b) => a.slot - b.slot);
  for (const change of changes) {
    const isRefuted = [...recovered.values()].some(
      (entry) =>
        entry.slot > change.slot && (entry.under ?? 0) < change.slot && compareBallots(entry.ballot, change.ballot) > 0,
    );
    if (!isRefuted) return { through: change.slot, refuted };
    refuted.add(change.slot);
  }
  return { through: barrier, refuted };
}

/** Omitted for the first identity, which is the usual case. */
export function senderIdentity<Command>({ said }: Machine<Command>): { readonly identity?: string } {
  return said === FIRST_IDENTITY ? {} : { identity: said };
}
