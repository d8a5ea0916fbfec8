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
