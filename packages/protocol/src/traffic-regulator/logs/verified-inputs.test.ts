import type { Digest, RequestId } from "@redoubt/shared";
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

test("packed inputs come back whole from every position, and the heap keeps none of their objects", () => {
  const inputs = new VerifiedInputs();
  const given = Array.from({ length: 300 }, (_, at) => ({
    requestId: `${at}`.padStart(64, "a") as RequestId,
    clientId: `user:Zoë "${at}"`,
    address: "192.0.2.1",
    operation: "transfer",
    inputText: JSON.stringify("€".repeat(at % 100 === 70 ? 40_000 : at)),
    inputDigest: `${at}`.padStart(64, "b") as Digest,
    at: 1_800_000_000_000.5 + at,
  }));
  inputs.restore(given);
  for (const position of [0, 1, 63, 64, 70, 71, 299, 300])
    expect([...inputs.from(position)]).toEqual(given.slice(position));
  expect([...inputs.from(0)].filter((input) => given.includes(input)).length).toBeLessThan(64);
  inputs.erase(({ operation, at }) => operation === "transfer" && at < 1_800_000_000_100);
  expect([inputs.first, inputs.end, inputs.export()]).toEqual([100, 300, given.slice(100)]);
});
