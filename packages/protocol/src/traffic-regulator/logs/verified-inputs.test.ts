import { expect, test } from "vitest";
import type { AdmittedRecord } from "../types.ts";
import { VerifiedInputs } from "./verified-inputs.ts";

const records = [
  ["genesis", "genesis"],
  ["system:outbox", "$outbox-claim"],
  ["system:scheduler", "expire"],
  ["shop", "transfer"],
].map(([clientId, operation]) => ({ clientId, operation, inputText: "{}", admittedAt: 1 }) as AdmittedRecord);

test("a backtest gets none of the cluster's own requests, also not from a checkpoint that holds them", () => {
  const [added, restored] = [new VerifiedInputs(), new VerifiedInputs()];
  for (const record of records) added.add(record);
  restored.restore(records.map((record) => ({ ...record, at: 1 })));
  for (const inputs of [added, restored]) {
    expect(inputs.end - inputs.first).toBe(1);
    expect([...inputs.from(0)]).toMatchObject([{ clientId: "shop" }]);
  }
});

test("a long input is read, saved and erased like a short one", () => {
  const inputs = new VerifiedInputs();
  const texts = ["{}", JSON.stringify({ note: "Grüße 🙂".repeat(1_000) }), "[]"];
  for (const inputText of texts) inputs.add({ ...records[3], inputText } as AdmittedRecord);
  inputs.erase(({ inputText }) => inputText === "{}");
  for (const kept of [[...inputs.from(0)], inputs.export()])
    expect(kept.map(({ inputText }) => inputText)).toEqual(texts.slice(1));
});
