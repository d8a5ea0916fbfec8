/** An operator's decision about a call whose outcome is unknown, after asking the provider. */
import type { CallContract, CallOutcome, OutboxEffect } from "@redoubt/application/internal";
import { canonicalJson } from "@redoubt/shared";
import { AdministrationError } from "../api/actor.ts";
import { failedCall, outcomeOf, withoutCredentials } from "./call-provider.ts";
import { isOutcomeUnknown, withState } from "./call-state.ts";
import type { Destination } from "./destinations.ts";
import type { CallParts } from "./settle-call.ts";

export interface Resolution {
  readonly as: "succeeded" | "rejected" | "resend";
  /** With `succeeded`: the provider's response, as JSON. */
  readonly content?: string | undefined;
}

function outcomeFor(call: CallContract, { as, content = "" }: Resolution, to: Destination | undefined): CallOutcome {
  if (as === "rejected") return failedCall("rejected", null, "An operator found that the provider did nothing.");
  const outcome = outcomeOf(
    call,
    { status: 200, text: content },
    to?.kind === "call" ? withoutCredentials(to) : String,
  );
  if (!outcome.failure) return outcome;
  throw new AdministrationError("invalid", `The response does not fit the call: ${outcome.failure.detail}`, "content");
}

/** Makes the delivery due again, either to be sent or to run its follow-up. */
export async function resolveCall(
  { outbox, destinations }: CallParts,
  call: CallContract | undefined,
  effect: OutboxEffect,
  resolution: Resolution,
): Promise<void> {
  const { id, name, closedKeys } = effect;
  if (!call || !isOutcomeUnknown(effect))
    throw new AdministrationError("conflict", "This delivery is not a call whose outcome is unknown.", "id");
  const wanted = resolution.as === "resend" ? null : outcomeFor(call, resolution, destinations.of(name));
  const { outcome = null } = wanted ? await outbox("$outbox-resolve", { id, outcome: wanted }) : effect;
  const due = Date.now();
  const error = wanted
    ? "An operator recorded the outcome."
    : withState(effect, { kind: "resend", at: due }, "An operator allowed another attempt.");
  const update = [{ id, state: "pending" as const, due, attempts: 0, error, closedKeys }];
  await outbox("$outbox-record", { remove: [], update });
  if (canonicalJson(outcome) === canonicalJson(wanted)) return;
  throw new AdministrationError(
    "conflict",
    "Another outcome was recorded first, and the follow-up gets that one.",
    "id",
  );
}
