/** Sends messages to the state masters, and batches questions to state replicas until the end of the step. */
import type { MessagesTo, ServerName } from "@redoubt/shared";
import { sendTo } from "../context.ts";
import type { Ask, LeasesContext } from "./state.ts";

export function sendToMasters(regulator: LeasesContext, message: MessagesTo["state-master"]): void {
  for (const master of regulator.leases.link.addressees(regulator.step.now))
    sendTo(regulator, "state-master", master, message);
}

export function sendClaim(regulator: LeasesContext): void {
  if (!regulator.leases.link.claimDue(regulator.step.now)) return;
  const { nonce, replaces, proposed: pause } = regulator.leases.link;
  const claim = { kind: "claimPrimary", component: "traffic-regulator", nonce, ...(pause && { pause }) } as const;
  sendToMasters(regulator, replaces === undefined ? claim : { ...claim, replaces });
}

/** Asks a member about a request at the end of the step; several questions about one request become one. */
export function askMember(regulator: LeasesContext, member: ServerName, ask: Ask): void {
  let asks = regulator.leases.asks.get(member);
  if (!asks) {
    asks = new Map();
    regulator.leases.asks.set(member, asks);
  }
  const other = asks.get(ask.requestId);
  const pending = regulator.logs.pending(ask.requestId);
  asks.set(ask.requestId, {
    ...(other?.released === undefined ? {} : { released: other.released }),
    ...ask,
    ...(pending === undefined ? {} : { admittedAt: pending.record.admittedAt }),
    ...(pending?.current?.dispatch ? { regulatorEpoch: pending.current.dispatch.ticket.body.regulatorEpoch } : {}),
    ...(pending?.current?.divergence === undefined ? { undisputed: true } : {}),
    test: ask.test || other?.test === true,
    reply: ask.reply || other?.reply === true,
    escalate: ask.escalate || other?.escalate === true,
  });
}
