/** How the scripted masters answer a regulator's claims. */
import type { AnyMessage, ClaimPrimaryMessage, Decision } from "@redoubt/shared";

interface Masters {
  readonly core: { readonly epoch: number };
  readonly nextSlot: number;
  decide(decision: Decision): unknown;
  message(from: string, message: AnyMessage): unknown;
}

/** Grants the lease, or confirms what the regulator says about the shortcut. */
export function answerClaim(stage: Masters, { component, nonce, shortcut: claimed }: ClaimPrimaryMessage): void {
  const server = "traffic-regulator-1";
  const shortcut = claimed && { number: claimed.number, isSuspended: claimed.released !== undefined };
  if (shortcut) stage.message("state-master-1", { kind: "primaryIs", server, epoch: stage.core.epoch, shortcut });
  else stage.decide({ kind: "primary", component, server, epoch: stage.nextSlot, nonce });
}
