import type { IndexAuditedMessage } from "@redoubt/shared";
import { expect, test } from "vitest";
import { auditOnReplicas } from "./replica-audits.ts";

type Answer = IndexAuditedMessage["state"] | "damaged" | "silent";

/** Each replica gives these answers in turn, and then repeats its last. */
async function resultsOf(...scripts: Answer[][]): Promise<string[]> {
  let now = 0;
  const auditIndex = async (server: string): Promise<IndexAuditedMessage | undefined> => {
    const script = scripts[Number(server)] ?? [];
    const answer = (script.length > 1 ? script.shift() : script[0]) ?? "silent";
    if (answer === "silent") return undefined;
    const message = { kind: "indexAudited", query: "", state: answer === "damaged" ? "done" : answer } as const;
    const finding = { differences: answer === "damaged" ? (["entries"] as const) : [], examples: [] };
    return message.state === "done" ? { ...message, finding } : message;
  };
  const state = { replicas: Object.keys(scripts), auditIndex };
  const sleep = async (): Promise<void> => {
    now += 1_000;
  };
  const steps = auditOnReplicas({ state, clock: { monotonicMs: () => now }, sleep }, "definition");
  for (;;) {
    const step = await steps.next();
    if (step.done) return step.value.map(({ result }) => result);
  }
}

test.each<[Answer[], string]>([
  [["begun", "silent", "running", "done"], "intact"],
  [["begun", "damaged"], "damaged"],
  [["silent"], "absent"],
  [["absent"], "absent"],
  [["begun", "running", "silent"], "interrupted"],
  [["begun", "silent", "begun", "done"], "interrupted"],
  [["begun", "running"], "interrupted"],
])("a replica that answers %j is reported as %s", async (script, result) => {
  expect(await resultsOf(["begun", "done"], script, ["begun", "done"])).toEqual(["intact", result, "intact"]);
});
