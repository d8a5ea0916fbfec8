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
  const hasRules = types.some(({ policy }) => Object.values(policy?.rules ?? {}).some((rule) => rule !== "all"));
  const outdated = {
    where: "acceptance.ts",
    field: "$policies",
    message:
      "the release that bundled these rules lets a missing user match an empty field, and lets refusals reveal unreadable objects: raise the contract's version and deploy it again",
  };
  // A bundle carries its own copy of the code that checks its policies.
  return [...asynchronous, ...moved, ...(hasRules && !acceptanceCode ? [outdated] : [])];
}
