import type { StateMasterRecord } from "@redoubt/protocol";
import { expect, test } from "vitest";
import { TruncationWatch } from "../../observation/truncation-watch.ts";
import { healthyHistory, invariantsOf } from "../history.test-support.ts";
import { checkTruncations } from "./truncations.ts";

const accepted = { kind: "accepted", entry: { slot: 20 } } as StateMasterRecord;
const truncated = { kind: "truncated", through: 20, masters: { seats: [{}, {}, {}] } } as unknown as StateMasterRecord;

function violatedBy(...writes: [string, StateMasterRecord][]) {
  const watch = new TruncationWatch();
  for (const [server, record] of writes) watch.wrote(server, record);
  return invariantsOf(checkTruncations({ ...healthyHistory(), truncations: watch.truncations }));
}

test("a truncation is found if a majority stores its slot only afterwards (I8)", () => {
  expect(violatedBy(["a", accepted], ["a", accepted], ["a", truncated], ["b", accepted])).toEqual(["I8"]);
  expect(violatedBy(["a", accepted], ["b", accepted], ["a", truncated])).toEqual([]);
});
