import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { generateEvidenceKeyPair } from "../../../adapters/certificates/index.ts";
import { AuditLog } from "./audit.ts";
import { AuditHead } from "./audit-head.ts";

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "redoubt-audit-head-"));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const { privateKeyPem: privateKey } = await generateEvidenceKeyPair();
const at = new Date("2026-01-02T03:04:05.678Z");
const hash = "ab".repeat(32);
const headIn = (name: string, cluster = "one") => new AuditHead({ file: join(folder, name), cluster, privateKey });

/** A log whose database accepts every head and extends to entry 4. */
function logWith(head: AuditHead, asked: unknown[]): AuditLog {
  const audit = {
    verify: async (known: unknown) => {
      asked.push(known);
      return { intact: true, entries: 4, firstBad: null, sentence: "whole" };
    },
    list: async () => [],
    endAfter: async () => ({ sequence: 4n, hash: Buffer.from(hash, "hex") }),
  };
  const database = { answering: (work: (store: unknown) => unknown) => work({ audit }) };
  return new AuditLog({ database, feed: {} } as never, head);
}

test("another process can read and verify the signed head", () => {
  expect(headIn("newest").read()).toBeUndefined();
  headIn("newest").sign(8, hash, at);
  expect(headIn("newest").read()).toMatchObject({ cluster: "one", entry: 8, hash, at: at.toISOString() });
});

test("a modified head, another cluster's head and garbage are rejected", () => {
  const file = join(folder, "forged");
  headIn("forged").sign(8, hash, at);
  expect(headIn("forged", "two").read()).toBe("forged");
  writeFileSync(file, readFileSync(file, "utf8").replace('"entry":8', '"entry":5'));
  expect(headIn("forged").read()).toBe("forged");
  writeFileSync(file, "{");
  expect(headIn("forged").read()).toBe("forged");
});

test("a log is verified against its signed head, and gets one if it has none", async () => {
  const asked: unknown[] = [];
  const log = logWith(headIn("log"), asked);
  expect(await log.verify()).toMatchObject({ intact: true, sentence: "whole" });
  expect((await log.verify()).sentence).toMatch(/^whole, and none is missing since 2/);
  expect(asked).toEqual([undefined, { sequence: 4n, hash: Buffer.from(hash, "hex") }]);
  const copy = JSON.parse(readFileSync(join(folder, "log"), "utf8"));
  expect(await log.verify(copy)).toMatchObject({ intact: true });
  await expect(log.verify({ ...copy, entry: 3 })).rejects.toMatchObject({ field: "head" });
  writeFileSync(join(folder, "log"), "{}");
  expect(await log.verify()).toMatchObject({ intact: false, firstBadEntry: null });
});
