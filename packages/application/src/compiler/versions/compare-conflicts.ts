/** Compares what two versions answer to conflicts. */
import { conflictKey, conflictsOf, refusalOnConflict } from "../../engine/constraints/constraints.ts";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import type { ReportAt } from "../../model/contract/problems.ts";
import { uniqueEntriesOf } from "../../model/contract/unique-entries.ts";

/** Clients may depend on the response to a conflict, and on the name in it. */
export function compareConflicts(before: ContractJson, after: ContractJson, note: ReportAt): void {
  for (const old of Object.values(before.objects)) {
    const next = Object.hasOwn(after.objects, old.type) ? after.objects[old.type] : undefined;
    const entries = next ? uniqueEntriesOf(next) : [];
    for (const { name, fields } of uniqueEntriesOf(old)) {
      const renamed = entries.find((each) => each.fields.join() === fields.join());
      if (renamed && !entries.some((each) => each.name === name))
        note(`object ${old.type}`, "unique", `clients now see the constraint "${name}" as "${renamed.name}"`);
    }
  }
  for (const old of Object.values(before.operations)) {
    const next = Object.hasOwn(after.operations, old.name) ? after.operations[old.name] : undefined;
    if (!next || !(old.onConflict || next.onConflict)) continue;
    const known = conflictsOf(before, old).map(conflictKey);
    for (const conflict of conflictsOf(after, next)) {
      const [was, is] = [refusalOnConflict(old, conflict), refusalOnConflict(next, conflict)];
      // A refusal that the operation had already has most likely replaced a lookup.
      const isFamiliar = was === undefined && is !== undefined && Object.hasOwn(old.refusals, is);
      if (was === is || isFamiliar || !known.includes(conflictKey(conflict))) continue;
      const change = `${responseTitle(is)} instead of ${responseTitle(was)}`;
      note(`operation ${old.name}`, "onConflict", `"${conflictKey(conflict)}" now gets ${change}`);
    }
  }
}

const responseTitle = (refusal: string | undefined): string =>
  refusal === undefined ? "the standard 409" : `the refusal "${refusal}"`;
