/** What a later version may change about effects while the outbox still holds some of the earlier one. */
import type { ContractJson } from "../contract/contract-json.ts";
import { narrowings } from "../contract/schema/schema-inclusion.ts";

type Report = (where: string, field: string, message: string) => void;

export function compareEffects(before: ContractJson, after: ContractJson, problem: Report, note: Report): void {
  for (const { name, kind, operation, payload } of Object.values(before.effects ?? {})) {
    const where = `effect ${name}`;
    const next = after.effects && Object.hasOwn(after.effects, name) ? after.effects[name] : undefined;
    if (!after.effects) note(where, "", "was removed; its outbox entries wait until a version declares effects again");
    else if (!next) note(where, "", "was removed; its outbox entries are still delivered");
    else if (next.kind !== kind) problem(where, "kind", `must stay "${kind}"; give the new effect another name`);
    else if (next.operation !== operation)
      problem(where, "operation", `must stay "${operation}"; give the new effect another name`);
    else if (kind === "webhook" && narrowings(payload, next.payload).length > 0)
      note(where, "payload", "changed; existing outbox entries are delivered with their old payload");
  }
}
