import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { derivedReadsOf } from "@redoubt/application/internal";
import type { DerivedOutcome } from "@redoubt/protocol";
import { afterAll, beforeAll, expect, test } from "vitest";
import { bundleApplication } from "../applications/bundle-application.ts";
import type { LoadedApplication } from "../applications/load-application.ts";
import { type AcceptanceWorker, createAcceptanceWorker } from "../workers/index.ts";

const FILES = {
  "contract.ts": `
    import { defineContract } from "@redoubt/application";
    import { z } from "zod";
    const read = {
      title: "Read", readOnly: true, input: z.object({ how: z.string().default("sort") }),
      output: z.object({ list: z.array(z.int()), text: z.string().optional() }),
      access: [{ object: "list/a", mode: "read", as: "list" }],
    };
    export default defineContract({
      name: "lists", title: "Lists", version: 1, derived: true,
      objects: { list: { key: "{name}", schema: z.array(z.int()) } },
      operations: { read: { ...read, refusals: { none: { status: 404, title: "None", detail: "No list." } } }, other: read },
    });`,
  "execution.ts": "export default {};",
  "acceptance.ts": `
    const reply = ({ input: { how }, data }) => {
      while (how === "hang");
      if (how === "throw") throw new RangeError("no way");
      if (how === "large") return { list: [], text: "x".repeat(300_000) };
      return { list: how === "wrong" ? ["1"] : data.list.sort(), secret: 1 };
    };
    const accept = ({ input }) => (input.how === "forbidden" ? { check: "allowed", detail: "it is not" } : undefined);
    export default { read: { reply, accept, refusals: { none: ({ data }) => data.list === null } }, other: { reply } };`,
};

const RESULTS = new Map([["list", { kind: "one", objects: ["list/a"] } as const]]);

const folder = mkdtempSync(join(tmpdir(), "redoubt-reads-"));
let application: LoadedApplication;
let worker: AcceptanceWorker;

beforeAll(async () => {
  mkdirSync(join(folder, "source"));
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(folder, "source", name), text);
  const bundled = await bundleApplication(join(folder, "source"), join(folder, "bundles"));
  if (!bundled.ok) throw new Error(JSON.stringify(bundled.error));
  application = bundled.value;
  worker = createAcceptanceWorker({ application, onVerdict: () => undefined, timeLimitMs: 200 });
}, 120_000);

afterAll(async () => {
  await worker.close();
  rmSync(folder, { recursive: true, force: true });
});

function derive(how: string | undefined, bytes: string | null = "[2,1]", operation = "read"): Promise<DerivedOutcome> {
  const read = { operation, applicationVersion: application.hash, principal: "alice", now: 0, results: RESULTS };
  return new Promise((resolve) =>
    worker.derive({ ...read, input: JSON.stringify({ how }), reads: [{ object: "list/a", bytes }] }, resolve),
  );
}

test("the derived operations that only read are derived reads", () => {
  expect([...derivedReadsOf(application.contract)].sort()).toEqual(["other", "read"]);
});

test("the reply is in its schema's form, and a refusal comes first", async () => {
  expect(await derive(undefined)).toEqual({ kind: "reply", text: '{"body":{"list":[1,2]},"status":200}' });
  expect(await derive("throw", null)).toEqual({ kind: "reply", text: expect.stringMatching(/"status":404}$/) });
});

test.each([
  ["throw", "thrown"],
  ["wrong", "reply-schema"],
  ["large", "oversize"],
  ["forbidden", "allowed"],
])("a reply function that is %s fails as %s", async (how, check) => {
  expect(await derive(how)).toMatchObject({ kind: "failed", check });
});

test("reads that hang cost one thread: those of the same operation are declined, and others are served", async () => {
  const outcomes = await Promise.all([derive("hang"), derive("hang"), derive("sort", "[1]", "other")]);
  expect(outcomes).toMatchObject([{ check: "acceptance-test-ended" }, { kind: "declined" }, { kind: "reply" }]);
}, 60_000);
