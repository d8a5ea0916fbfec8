/** What a later version may change about effects while the outbox still holds some of the earlier one. */
import { keyHeaderOf } from "../../engine/effects/call-request.ts";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import type { ReportAt } from "../../model/contract/problems.ts";
import { narrowings } from "../../model/schemas/schema-inclusion.ts";

type Reports = Readonly<Record<"problem" | "consent" | "note", ReportAt>>;

const CHECK = 'first check that "redoubt effect list" shows none as pending or failed';

export function compareEffects(before: ContractJson, after: ContractJson, { problem, consent, note }: Reports): void {
  for (const { name, kind, operation, payload, call } of Object.values(before.effects ?? {})) {
    const where = `effect ${name}`;
    const next = after.effects && Object.hasOwn(after.effects, name) ? after.effects[name] : undefined;
    if (kind === "call" && !next)
      consent(where, "outbox", `it was removed, so calls that are still in the outbox may fail: ${CHECK}`);
    else if (!after.effects)
      consent(
        where,
        "outbox",
        `no effect is left, so entries that are still in the outbox are not delivered: ${CHECK}`,
      );
    else if (!next) note(where, "", "was removed; its outbox entries are still delivered");
    else if (next.kind !== kind) problem(where, "kind", `must stay "${kind}"; give the new effect another name`);
    else if (next.operation !== operation)
      problem(
        where,
        kind === "call" ? "then" : "operation",
        `must stay "${operation}"; give the new effect another name`,
      );
    else if ((kind === "webhook" || kind === "call") && narrowings(payload, next.payload).length > 0)
      note(where, "payload", "changed; existing outbox entries are delivered with their old payload");
    if (call && next?.call && (call.path !== next.call.path || keyHeaderOf(call) !== keyHeaderOf(next.call)))
      note(where, "", "has another path or idempotency header, so an attempted call waits for an operator");
  }
}
