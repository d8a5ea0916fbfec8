/** The removal of copies, on a real database, with replicas and agents that only answer. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { TestKit } from "@redoubt/application/test";
import type { NewQuarantinedRequest } from "@redoubt/database";
import type { HistoryRead } from "@redoubt/shared";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { z } from "zod";
import { Mailbox } from "../../../alerts/senders/mailbox.ts";
import { RepairStore } from "../../../application/repairs/repair-store.ts";
import { DATABASE_START_MS, startTestDatabase, type TestDatabase } from "../../../testing/manager-database.ts";
import { Copies, type CopiesParts } from "./copies.ts";

const operation = { title: "Note", output: z.null(), readOnly: true };
const { contract } = new TestKit({
  contract: {
    name: "clinic",
    title: "Clinic",
    version: 1,
    objects: {
      patient: { key: "{id}", schema: z.strictObject({ id: z.string(), email: z.string() }), unique: [["email"]] },
    },
    operations: {
      note: { ...operation, input: z.object({ id: z.string() }), access: [{ object: "patient/{id}", mode: "read" }] },
    },
  },
  execution: { note: () => null },
  acceptance: { note: { accept: () => undefined } },
});

let db: TestDatabase;
beforeAll(async () => {
  db = await startTestDatabase();
}, DATABASE_START_MS);
afterAll(() => db.stop());

let rows = 0;
async function reject(input: object, fields: Partial<NewQuarantinedRequest> = {}): Promise<string> {
  const requestId = String(++rows).padStart(64, "0");
  const text = JSON.stringify(input);
  const row: NewQuarantinedRequest = {
    requestId,
    attempt: 1,
    operation: "note",
    title: text,
    client: "web",
    host: "127.0.0.1",
    check: "test",
    reason: "acceptance-test",
    class: "malformed",
    severity: "low",
    finding: "bug",
    held: false,
    detail: { detail: `wrong: ${text}`, evidence: { hops: [{ detail: text }] } },
    payload: Buffer.from(text),
    at: new Date(),
    expiresAt: null,
    signatureId: null,
    ...fields,
  } as NewQuarantinedRequest;
  await db.database.answering(({ quarantine }) => quarantine.addAll([row]));
  return requestId;
}

function clusterWith(nodeState = "up") {
  const toRegulator = vi.fn(async (_question: unknown) => ({}));
  const mailbox = new Mailbox(db.folder);
  // The first replica lies, to have the payloads of Bob erased.
  const readHistory = async (replica: string, { versions }: HistoryRead) => ({
    batches: [],
    versions: versions.map(({ object, number }) => {
      const name = replica === "liar" ? "bob" : `${object.slice(8)}${number}`;
      return { version: { bytes: JSON.stringify({ email: `${name}@example.org` }) } };
    }),
  });
  const parts = {
    database: db.database,
    registry: { nodes: [{ name: "node-1", state: nodeState }] },
    state: { replicas: ["liar", "one", "other"], readHistory },
    regulator: { queries: { ask: toRegulator } },
    agents: { ask: async () => null },
    applications: { contracts: [contract] },
    repairs: new RepairStore(db.database),
    mailbox,
  };
  return { copies: new Copies(parts as unknown as CopiesParts), toRegulator, mailbox };
}

function isOnDisk(text: string): boolean {
  const files = readdirSync(db.folder, { recursive: true, withFileTypes: true }).filter((each) => each.isFile());
  return files.some(({ parentPath, name }) => readFileSync(join(parentPath, name)).includes(text));
}

const scopeOf = (id: string) => ({ targets: [{ object: `patient/${id}`, through: 2 }], users: [id], requestIds: [] });

test("an erasure removes what a person sent or is named in from every file, and nothing of another", async () => {
  const { copies, toRegulator, mailbox } = clusterWith();
  const requestIds = [
    await reject({ id: "x", text: "zq-own" }, { client: "user:ada" }),
    await reject({ id: "ada", text: "zq-named" }),
    await reject({ id: "x", email: "Ada1@example.org", text: "zq-former-address" }),
  ];
  await reject({ id: "bob", email: "bob@example.org", text: "kept-of-bob" });
  for (const to of ["ada2@example.org", "bob@example.org"])
    mailbox.keep({ id: to, to, subject: "Hello", text: to.startsWith("ada") ? "zq-mail" : "" });
  const counts = { "rejected requests": 3, "repair plans": 0, "mails in the mailbox": 1 };
  expect(await copies.count(scopeOf("ada"))).toEqual(counts);
  const isFound = () => ["zq-own", "zq-named", "zq-former-address", "zq-mail", "kept-of-bob"].map(isOnDisk);
  expect(isFound()).not.toContain(false);
  expect(await copies.erase(scopeOf("ada"), { isFinal: false })).toEqual(counts);
  expect(toRegulator).toHaveBeenCalledWith({ about: "erase", requests: { requestIds, principals: ["user:ada"] } });
  // Another manager finishes it.
  await clusterWith().copies.erase(scopeOf("ada"), { isFinal: true });
  expect(isFound()).toEqual([false, false, false, false, true]);
  expect(mailbox.list()).toHaveLength(1);
}, 60_000);

test("a request that awaits review holds only the objects that it is about", async () => {
  await reject({ id: "carl" }, { finding: "attack" });
  await reject({ id: "x", email: "dora2@example.org" }, { finding: "rule", held: true });
  await reject({ id: "emil" }, { finding: "attack", at: new Date(Date.now() - 8 * 86_400_000) });
  const targets = ["carl", "dora", "emil"].flatMap((id) => scopeOf(id).targets);
  const holds = await clusterWith().copies.holdsOn(targets);
  expect(holds.map(({ hold }) => hold.keeps)).toEqual(["patient/carl", "patient/dora"]);
});

test("a user's rejected requests involve the objects that they are about", async () => {
  await reject({ id: "gus" }, { client: "user:eve" });
  await reject({ id: "x", email: "hal2@example.org" }, { client: "user:eve" });
  await reject({ id: "ida" }, { client: "user:bob" });
  const targets = ["gus", "hal", "ida"].flatMap((id) => scopeOf(id).targets);
  expect(await clusterWith().copies.involvedBy(["user:eve"], targets)).toEqual([
    { object: "patient/gus", principal: "user:eve" },
    { object: "patient/hal", principal: "user:eve" },
  ]);
});

test("a node that is down does not delay the replicas, but the erasure does not end without its logs", async () => {
  const { copies } = clusterWith("down");
  await copies.erase(scopeOf("finn"), { isFinal: false });
  await expect(copies.erase(scopeOf("finn"), { isFinal: true })).rejects.toThrow("node-1 is down");
});
