import type { RequestHop } from "@redoubt/shared";
import { expect, test } from "vitest";
import { classify, conclusionOf, evidenceOf } from "./finding.ts";

const failed = (server: string): RequestHop => ({
  kind: "failed",
  ms: 1,
  attempt: 1,
  server,
  detector: "acceptance-test",
  check: "conserves",
  detail: "",
});
const run = (server: string, judgement: "innocent" | "malformed"): RequestHop => ({
  kind: "shadowEnded",
  ms: 2,
  attempt: 2,
  server,
  judgement,
  detail: "",
});

const trace = { hops: [failed("s1"), run("s2", "malformed"), run("s3", "malformed")] };
const caseOf = (evidence: object, reason = "acceptance-test") => ({ reason, check: "conserves", detail: { evidence } });
const because = (cause: string) => ({ blamed: true, spared: true, diagnosis: { cause, objects: [] }, trace });

test.each([
  ["attack", caseOf(because("input"))],
  ["attack", caseOf({ blamed: true, trace })],
  ["attack", caseOf({ blamed: true, signature: "exact-1" }, "signature")],
  ["attack", caseOf({ blamed: true, spared: true, lane: "learned-1" })],
  ["bug", caseOf(because("operation"))],
  ["bug", caseOf({ blamed: false, failure: "thrown" }, "crash")],
  ["poisoned-data", caseOf({ ...because("data"), lane: "learned-1" })],
  ["rule", caseOf({ blamed: false }, "rule")],
  ["unproved", caseOf(because("inconclusive"))],
  ["unproved", caseOf({ blamed: false, trace })],
  ["blameless", caseOf({ blamed: false })],
])("the finding is %s for case %#", (finding, row) => {
  expect(classify(row).finding).toBe(finding);
});

test("a conclusion has its proof", () => {
  const diagnosis = { cause: "data", objects: [{ object: "article/1", number: 4 }] };
  expect(conclusionOf(caseOf({ trace, diagnosis }))).toMatchObject({
    title: "Stored data makes this request fail.",
    proof: [
      "It failed on 3 different servers: s1, s2, s3.",
      "Stored data is the cause, not its input.",
      "It read article/1 (version 4).",
    ],
  });
});

test("an input that causes a failure is not called an attack", () => {
  const { title, advice, proof } = conclusionOf(caseOf(because("input")));
  expect([title, advice, ...proof].join(" ")).not.toMatch(/attack/i);
});

test("the check of a request that an older regulator withheld is taken from its trace", () => {
  const answered = { kind: "answered", status: 503, because: "withheld" };
  const row = { ...caseOf({ blamed: false, trace: { hops: [failed("s1"), answered] } }), check: "closed-before" };
  expect(evidenceOf(row)).toMatchObject({ check: "conserves", status: 503 });
  expect(classify(row).finding).toBe("unproved");
});

test("a review reports that other inputs fail too only if dry runs have shown that", () => {
  const proofOf = (diagnosis: object) =>
    conclusionOf(caseOf({ diagnosis: { cause: "operation", objects: [], ...diagnosis } })).proof.join();
  expect(proofOf({})).toContain("This input, or the data that it read, may have triggered the fault.");
  expect(proofOf({ failsAlike: true })).toContain("Ordinary inputs fail in the same way");
});
