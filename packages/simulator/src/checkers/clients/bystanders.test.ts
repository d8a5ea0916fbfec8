import { expect, test } from "vitest";
import type { Sanction } from "../../observation/observation.ts";
import { healthyHistory, invariantsOf } from "../history.test-support.ts";
import { checkBystanders } from "./bystanders.ts";

const check = (kind: Sanction["kind"], mayFrame: boolean): string[] =>
  invariantsOf(
    checkBystanders({ ...healthyHistory(), mayFrame, sanctions: [{ kind, client: "honest-1", cause: "" }] }),
  );

test("a healthy history passes", () => {
  expect(checkBystanders(healthyHistory())).toEqual([]);
});

test.each(["blocked", "quarantined"] as const)("a bystander that is %s is found, unless it could be framed", (kind) => {
  expect(check(kind, false)).toEqual(["bystander"]);
  expect(check(kind, true)).toEqual([]);
});

test("a bystander that is blamed on an honest server is always found", () => {
  expect(check("blamed", true)).toEqual(["bystander"]);
});
