/** The edits that an application needs before its rules mean what they seem to. */
import type { ContractProblem } from "../../model/contract/consent.ts";
import type { ContractJson } from "../../model/contract/contract-json.ts";

export function ruleEdits({ objects, acceptanceCode }: ContractJson): ContractProblem[] {
  const types = Object.values(objects);
  const asynchronous = (acceptanceCode?.asynchronous ?? []).map(({ file, name }) => ({
    where: file,
    field: name,
    message:
      'trusted code is never awaited, so its promise would count in place of its answer: remove "async", "await" and "Promise"',
  }));
  const moved = types.flatMap(({ type, movedReference: moved }) =>
    moved
      ? {
          where: `object ${type}`,
          field: "upgrades",
          message: `the upgrade to version ${moved.version} changes "${moved.field}", which a lookup or a reference reads as it is stored, so older objects could not be used. Leave that field's name and value as they are, or declare a new object type and copy the objects into it`,
        }
      : [],
  );
  return [...asynchronous, ...moved];
}
