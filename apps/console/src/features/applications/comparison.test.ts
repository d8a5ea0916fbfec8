import { expect, test } from "vitest";
import { confirmationOf, differenceOf, namedObjectsText, strengthText } from "./comparison.ts";

const operation = (name: string, ...kinds: string[]) => ({
  operation: name,
  title: name,
  readOnly: false,
  deadlineMs: 1,
  onQuarantine: "reject" as const,
  refusals: 0,
  templates: 1,
  completeTemplates: 1,
  hasOwnChecks: kinds.length > 0,
  combinators: kinds.map((kind) => ({ kind, count: 1 })),
});
const object = (type: string, schemaVersion: number) => ({ type, title: type, schemaVersion, confidentialFields: [] });

test("a rollback lists removed and added operations, changed checks and changed schemas", () => {
  const newer = {
    operations: [operation("transfer", "must"), operation("interest"), operation("balance", "custom")],
    objects: [object("account", 2), object("branch", 1)],
  };
  const older = {
    operations: [operation("transfer", "must", "conserves"), operation("balance", "custom"), operation("loan")],
    objects: [object("account", 1), object("branch", 1)],
  };
  expect(differenceOf(newer, older)).toEqual({
    lost: ["interest"],
    gained: ["loan"],
    judgedOtherwise: ["transfer"],
    schemas: [{ type: "account", from: 2, to: 1 }],
  });
});

test("equal versions differ in nothing", () => {
  const same = { operations: [operation("transfer", "must")], objects: [object("account", 1)] };
  expect(differenceOf(same, same)).toEqual({ lost: [], gained: [], judgedOtherwise: [], schemas: [] });
});

test("strength is shown as counts by kind, and the confirmation text names the version", () => {
  expect(strengthText(operation("transfer", "must", "conserves"))).toBe("1 must, 1 conserves");
  expect(strengthText(operation("import"))).toBe("");
  expect(confirmationOf({ name: "bank", version: 2 })).toBe("bank 2");
});

test("an operation's access is shown as how many of its named objects it must use", () => {
  const texts = [0, 1, 2].map((completeTemplates) => namedObjectsText({ templates: 2, completeTemplates }));
  expect(texts).toEqual(["it may leave some out", "it must use 1 of 2", "it must use them all"]);
  expect(namedObjectsText({ templates: 0, completeTemplates: 0 })).toBe("");
});
