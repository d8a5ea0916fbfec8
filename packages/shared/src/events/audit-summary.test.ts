import { expect, test } from "vitest";
import { auditSummary } from "./audit-summary.ts";

test.each([
  ["clients.add", "Add client shop"],
  ["gadgets.setColour", "Gadgets: set colour (shop)"],
])("the audit action %s is shown in words", (action, sentence) => {
  expect(auditSummary({ action, subject: "shop" })).toBe(sentence);
});
