import { UNREADABLE_IDS_MAX } from "@redoubt/shared";
import { expect, test } from "vitest";
import { PolicyReports } from "./policy-reports.ts";

const request = (operation: string, number: number) => ({
  operation,
  applicationVersion: "v1",
  principal: "user:eve",
  requestId: String(number).padStart(12, "0").padEnd(64, "f"),
});

test("refused requests that do not fit into one report are in the next, and a flood delays no other operation", () => {
  const reports = new PolicyReports();
  for (let number = 0; number < 2 * UNREADABLE_IDS_MAX + 1; number++)
    reports.addUnreadable(request("show", number), "note");
  reports.addUnreadable(request("edit", 0), "note");
  const next = () => reports.take().map(({ operation, unreadable }) => [operation, unreadable?.ids.length]);
  expect([next(), next(), next(), next()]).toEqual([
    [["show", UNREADABLE_IDS_MAX]],
    [
      ["edit", 1],
      ["show", UNREADABLE_IDS_MAX - 1],
    ],
    [["show", 2]],
    [],
  ]);
});
