/** Sends each replica the key with which it verifies this regulator's tickets (docs/internals/protocol.md §3). */
import type { AskTicketKeyMessage, ServerName } from "@redoubt/shared";
import { isPrimary, sendTo } from "../context.ts";
import type { LeasesContext } from "./state.ts";

/** Minimum interval between sending the key to the same member. */
const KEY_SPACING_MS = 50;

/** Sends keys to all current and former members, so that they can check tickets of this regulator epoch. */
export function sendTicketKeys(regulator: LeasesContext): void {
  if (!isPrimary(regulator)) return;
  for (const member of membersOf(regulator)) sendTicketKey(regulator, member);
}

/** Answers a member that restarted or was unreachable when the keys were sent. */
export function onKeyAsked(
  regulator: LeasesContext,
  member: ServerName,
  { regulatorEpoch }: AskTicketKeyMessage,
): void {
  if (!isPrimary(regulator) || regulatorEpoch !== regulator.epoch || !membersOf(regulator).has(member)) return;
  regulator.leases.returnedAt.set(member, regulator.step.now);
  const sentAt = regulator.leases.keySentAt.get(member) ?? Number.NEGATIVE_INFINITY;
  if (regulator.step.now - sentAt >= KEY_SPACING_MS) sendTicketKey(regulator, member);
}

function membersOf({ wanted, leases: { placement } }: LeasesContext): ReadonlySet<ServerName> {
  const members = new Set(wanted?.members ?? []);
  for (const domain of placement.domains) for (const member of domain.members) members.add(member);
  return members;
}

export function sendTicketKey(regulator: LeasesContext, member: ServerName): void {
  regulator.leases.keySentAt.set(member, regulator.step.now);
  const key = regulator.leases.keys.of(member);
  sendTo(regulator, "state-replica", member, {
    kind: "ticketKey",
    regulatorEpoch: regulator.epoch,
    key,
  });
}
