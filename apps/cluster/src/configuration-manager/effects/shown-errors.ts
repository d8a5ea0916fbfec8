/** Every role sees why a delivery failed, and receivers quote what they were sent. The stored error stays as it is. */
import { MASK, maskQuotes, OUTBOX_BATCH_MAX, type OutboxEntry } from "@redoubt/application/internal";
import { withoutState } from "./call-state.ts";
import type { CallOutbox } from "./system-requests.ts";

/** What Redoubt writes before the receiver's text, or instead of it. */
const OWN_WORDS =
  /^(?:No \w+ destination is configured .*|The recipient's domain .*|(?:Outcome unknown: [^.]*\. )?(?:\d{3}\b)?)/;

/** @param payload undefined if it is not known */
export function maskedError(error: string, payload: unknown): string {
  const text = withoutState(error) ?? "";
  const [own = ""] = OWN_WORDS.exec(text) ?? [];
  const rest = text.slice(own.length);
  return own + (payload === undefined ? rest.replace(/\S.*/s, MASK) : maskQuotes(rest, payload));
}

/** By ID. A delivery that has left the outbox meanwhile has no payload to compare its error with. */
export async function maskedErrors(outbox: CallOutbox, entries: readonly OutboxEntry[]): Promise<Map<string, string>> {
  const masked = new Map<string, string>();
  const errors = new Map(entries.flatMap(({ id, error }) => (error === null ? [] : [[id, error] as const])));
  while (errors.size > 0) {
    const ids = [...errors.keys()].slice(0, OUTBOX_BATCH_MAX);
    const { effects } = await outbox("$outbox-read", { ids });
    // A reply ends where it is full.
    const last = effects.at(-1);
    for (const id of last ? ids.slice(0, ids.indexOf(last.id) + 1) : ids) {
      masked.set(id, maskedError(errors.get(id) ?? "", effects.find((effect) => effect.id === id)?.payload));
      errors.delete(id);
    }
  }
  return masked;
}
