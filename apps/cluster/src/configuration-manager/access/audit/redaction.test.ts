import { generateKeyPairSync } from "node:crypto";
import { join } from "node:path";
import { type AuditRow, auditHash } from "@redoubt/database";
import { afterAll, beforeAll, expect, test } from "vitest";
import { DATABASE_START_MS, startTestDatabase, type TestDatabase } from "../../testing/manager-database.ts";
import { AuditLog } from "./audit.ts";
import { AuditHead, hex, sealedFields } from "./audit-head.ts";
import type { SignedAuditHead } from "./types.ts";

const privateKey = generateKeyPairSync("ed25519").privateKey.export({ type: "pkcs8", format: "pem" }).toString();
const HOOK = "https://hooks.example.org/x?token=zq7";
const ENTRIES = [
  ["subscriptions.add", HOOK, '{"channel":"webhook","address":"•••"}'],
  ["subscriptions.add", "zq7@example.org", '{"channel":"email","address":"zq7@example.org"}'],
  ["subscriptions.update", "s1", '{"address":"+4915100007777"}'],
  ["subscriptions.unsubscribe", "zq7@example.org", "{}"],
  ["senders.setSms", "sms.example.org", '{"url":"https://sms.example.org/?key=zq7","body":"{\\"key\\":\\"zq7'],
  ["silences.add", HOOK, `{"about":"${HOOK}"}`],
  ["silences.add", "node-1", '{"about":"node-1"}'],
  ["subscriptions.handOver", "bob@example.org", '{"to":"bob@example.org"}'],
] as const;
const by = { actor: "ada", role: "admin", via: "console", reason: null };
let manager: TestDatabase;
let head: AuditHead;
let log: AuditLog;

beforeAll(async () => {
  manager = await startTestDatabase();
  head = new AuditHead({ file: join(manager.folder, "head.json"), cluster: "c", privateKey });
  log = new AuditLog(manager, head);
}, DATABASE_START_MS);
afterAll(() => manager.stop(), DATABASE_START_MS);

const exported = async (): Promise<string> => (await log.export({ format: "json" })).text;

test("stored addresses are removed once, and the log still verifies against an earlier head", async () => {
  await manager.database.answering(async ({ audit }) => {
    for (const [action, subject, detail] of ENTRIES) {
      const row = await audit.append({ ...by, at: new Date(), action, subject, detail });
      const result = { sequence: row.sequence, outcome: "refused", summary: `Do ${subject}`, error: `No ${subject}` };
      await audit.setResult(result, (stored) => head.seal(sealedFields(row, stored)));
    }
  });
  await log.verify();
  const earlier = head.read() as SignedAuditHead;
  await log.redact();
  const text = await exported();
  expect(text).not.toMatch(/zq7|7777/);
  expect(text).toMatch(/Do bob@example.org.*Do node-1.*Subscribe hooks.example.org/s);
  expect(await log.verify(earlier)).toMatchObject({
    intact: true,
    sentence: expect.stringContaining("addresses were removed from 6 entries"),
  });
  await log.redact();
  expect(await exported()).toBe(text);
});

test("new entries have no addresses, and name their subjects", async () => {
  const id = "0a1b2c3d-0000-4000-8000-000000000000";
  log.nameSubjects(async (_action, subject) => (subject === id ? "sms to +49…, of ada" : undefined));
  const actor = { name: "ada", role: "admin", via: "console" } as const;
  for (const [action, subject, detail] of ENTRIES) await log.append({ actor, action, subject, reason: null, detail });
  await log.append({ actor, action: "subscriptions.remove", subject: id, reason: null, detail: "{}" });
  expect(await exported()).not.toMatch(/zq7|7777/);
  expect((await log.list({ limit: 1 })).entries).toMatchObject([
    { subject: id, summary: "Remove subscription 0a1b2c3d (sms to +49…, of ada)" },
  ]);
  expect(await log.verify()).toMatchObject({ intact: true });
});

test("a redaction without the key does not hide a change", async () => {
  await manager.database.answering(async ({ audit }) => {
    const [row] = await audit.list({ limit: 1, before: 8n });
    const forged = { ...(row as AuditRow), subject: "node-2", result: null };
    const detail = JSON.stringify({ 7: hex(auditHash(forged)) });
    const entry = { ...by, at: new Date(), action: "audit.redact", subject: "1 entry", detail, summary: "" };
    await audit.redact([forged], entry, () => () => new Uint8Array(32));
  });
  expect(await log.verify()).toMatchObject({ intact: false, firstBadEntry: 7 });
});
