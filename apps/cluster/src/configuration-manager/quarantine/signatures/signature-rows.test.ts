import type { LearnedSignature, LearningReport, SignatureHits } from "@redoubt/shared";
import { expect, test } from "vitest";
import { learnedRow, progressOf } from "./signature-rows.ts";

const reviewer = { mayReadPayloads: true, confidential: new Set(["allergies"]) };

test("a signature does not name the key of a sensitive record", () => {
  const pattern = { operation: "admit", anyOf: [[{ kind: "present", path: ["allergies", "peanut"] }]] };
  const signature = { pattern, lastHitAt: 0, learnedAt: 0, expiresAt: 0 } as unknown as LearnedSignature &
    SignatureHits;
  expect(learnedRow(signature, undefined, reviewer)).toMatchObject({
    summary: "allergies.* is present",
    pattern: null,
  });
  expect(learnedRow(signature, undefined, { ...reviewer, confidential: new Set() }).pattern).toEqual(pattern);
});

test("nor does the report of its learning", () => {
  const report = { guilty: [{ pointer: "/allergies/peanut", reason: "allergies.peanut is present" }] };
  expect(progressOf(report as unknown as LearningReport, reviewer).guilty).toEqual([
    { pointer: "/allergies", reason: "masked" },
  ]);
});
