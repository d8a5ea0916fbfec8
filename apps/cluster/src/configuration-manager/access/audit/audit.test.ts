import { generateKeyPairSync } from "node:crypto";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { AdministrationError } from "../../api/actor.ts";
import { DATABASE_START_MS, startTestDatabase, type TestDatabase } from "../../testing/manager-database.ts";
import { audited, AuditLog } from "./audit.ts";
import { AuditHead } from "./audit-head.ts";

let manager: TestDatabase;
beforeAll(async () => {
  manager = await startTestDatabase();
}, DATABASE_START_MS);
afterAll(() => manager.stop(), DATABASE_START_MS);

test("outcomes are listed and searched beside entries without one, and a forged outcome fails verification", async () => {
  const privateKey = generateKeyPairSync("ed25519").privateKey.export({ type: "pkcs8", format: "pem" }).toString();
  const log = new AuditLog(
    manager,
    new AuditHead({ file: join(manager.folder, "head.json"), cluster: "c", privateKey }),
  );
  const block = { action: "hosts.block", subject: "mallory", reason: null, detail: "{}" };
  const record = { ...block, actor: { name: "ada", role: "admin", via: "console" } } as const;
  await manager.database.answering((store) =>
    store.audit.append({ ...block, at: new Date(), actor: "ada", role: "admin", via: "local" }),
  );
  await audited(log, { ...record, summary: "Replicas 3 → 5" }, async () => undefined);
  const refusal = new AdministrationError("refused", "It is on the allow list.");
  await expect(audited(log, record, () => Promise.reject(refusal))).rejects.toBe(refusal);

  expect((await log.list({ limit: 10 })).entries).toMatchObject([
    { number: 3, summary: "Block mallory", outcome: "refused", error: "It is on the allow list." },
    { number: 2, summary: "Replicas 3 → 5", outcome: "succeeded", error: null },
    { number: 1, summary: "Block mallory", outcome: "unknown" },
  ]);
  const found = async (filter: object) =>
    (await log.list({ limit: 10, ...filter })).entries.map(({ number }) => number);
  expect(await found({ outcome: "refused" })).toEqual([3]);
  expect(await found({ outcome: "unknown" })).toEqual([1]);
  expect(await found({ text: "replicas 3" })).toEqual([2]);
  expect(await log.verify()).toMatchObject({ intact: true, entries: 3 });

  await manager.database.answering(async ({ audit }) => {
    const [{ result } = { result: null }] = await audit.list({ limit: 1 });
    if (result) await audit.setResult({ ...result, outcome: "succeeded" }, () => result.seal);
  });
  expect(await log.verify()).toMatchObject({ intact: false, firstBadEntry: 3 });
});
