import type { AcceptanceRecord, StoredRecord } from "@redoubt/application/internal";
import { canonicalJson, type Verdict } from "@redoubt/shared";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import type { LoadedApplication } from "../applications/load-application.ts";
import type { AcceptanceWorker, AcceptanceWorkerOptions, FindLeak } from "./acceptance-worker.ts";
import { createAcceptanceWorker } from "./acceptance-worker.ts";
import { Bundles } from "./testing.ts";

const bundles = new Bundles();
let bank: LoadedApplication;
const workers: AcceptanceWorker[] = [];

beforeAll(async () => {
  bank = await bundles.bank();
});
afterEach(() => Promise.all(workers.splice(0).map((worker) => worker.close())));
afterAll(() => bundles.remove());

function tester(application: LoadedApplication, options: Partial<AcceptanceWorkerOptions> = {}) {
  const verdicts = new Map<string, (verdict: Verdict) => void>();
  const worker = createAcceptanceWorker({
    application,
    onVerdict: (id, verdict) => verdicts.get(id)?.(verdict),
    ...options,
  });
  workers.push(worker);
  let tests = 0;
  return (record: AcceptanceRecord, changes: Partial<StoredRecord> = {}, findLeak?: FindLeak): Promise<Verdict> =>
    new Promise((resolve) => {
      const id = `test-${++tests}`;
      verdicts.set(id, resolve);
      worker.test(id, { ...storedOf(record), ...changes }, findLeak);
    });
}

const storedOf = ({ input, reads, writes, reply, ...rest }: AcceptanceRecord): StoredRecord => ({
  ...rest,
  input: canonicalJson(input),
  reads: reads.map(({ object, value }) => ({ object, bytes: canonicalJson(value) })),
  writes: writes.map(({ object, before, after }) => ({
    object,
    before: canonicalJson(before),
    after: canonicalJson(after),
  })),
  reply: canonicalJson(reply),
});

const account = (checking: number, holder = "Amara Okafor") => ({ holder, checking, savings: 5 });
const transfer = (taken: number, given: number): AcceptanceRecord => ({
  operation: "transfer",
  applicationVersion: bank.hash,
  input: { from: 1, to: 2, amount: 30 },
  principal: "alice",
  now: 0,
  reads: [
    { object: "account/1", value: account(100) },
    { object: "account/2", value: account(10, "Benedikt Moretti") },
  ],
  writes: [
    { object: "account/1", before: account(100), after: account(100 - taken) },
    { object: "account/2", before: account(10, "Benedikt Moretti"), after: account(10 + given, "Benedikt Moretti") },
  ],
  reply: { status: 200, body: { from: 1, to: 2, amount: 30, checking: 100 - taken } },
});
const probe = (reply: unknown): AcceptanceRecord => ({
  ...transfer(0, 0),
  operation: "probe",
  input: { name: "a", code: "" },
  reads: [],
  writes: [],
  reply: { status: 200, body: reply },
});

describe("verdicts", () => {
  test("a right change passes and a wrong one fails with the named check", async () => {
    const run = tester(bank);
    const verdicts = await Promise.all([run(transfer(30, 30)), run(transfer(30, 60)), run(transfer(40, 40))]);
    expect(verdicts).toMatchObject([
      { kind: "pass" },
      { kind: "fail", check: "conserves" },
      { kind: "fail", check: "amount-moved" },
    ]);
  });

  test("more tests than one batch are all answered", async () => {
    const run = tester(bank);
    const verdicts = await Promise.all(
      Array.from({ length: 500 }, (_, index) => run(transfer(30, index % 2 === 0 ? 30 : 31))),
    );
    expect(verdicts.filter(({ kind }) => kind === "pass")).toHaveLength(250);
  });

  test("the host's leak check decides only about a change that has passed", async () => {
    const run = tester(bank);
    const leak = () => ({ check: "confidentiality", detail: "a name" });
    expect(await run(transfer(30, 30), {}, () => undefined)).toEqual({ kind: "pass" });
    expect(await run(transfer(30, 30), {}, leak)).toEqual({ kind: "fail", ...leak() });
    expect(await run(transfer(30, 31), {}, leak)).toMatchObject({ check: "conserves" });
  });

  test("a reply or a version that is not JSON fails", async () => {
    const run = tester(bank);
    const writes = [{ object: "account/1", before: null, after: "{" }];
    expect(await run(transfer(30, 30), { reply: "{" })).toMatchObject({ kind: "fail", check: "malformed" });
    expect(await run(transfer(30, 30), { writes })).toMatchObject({ kind: "fail", check: "malformed" });
  });
});

describe("versions that the thread keeps", () => {
  const reading = (value: unknown, reply: unknown): AcceptanceRecord => ({
    ...probe(reply),
    reads: [{ object: "thing/a", value }],
  });

  test("a routine that changes a stored value still works, and later tests see the stored one", async () => {
    const accept = `({ before, reply }) =>
      before.get("thing/a").list.pop() === reply.body ? undefined : { check: "last", detail: "" }`;
    // Only the values of a scoped operation are cached.
    const limits = 'access: [{ object: "thing/{name}", mode: "upsert" }],';
    const application = await bundles.probe({ accept, limits });
    expect(application.contract.operations.probe?.scoped).toBe(true);
    const run = tester(application);
    for (let again = 0; again < 2; again++) expect(await run(reading({ list: [1, 2] }, 2))).toEqual({ kind: "pass" });
    expect(await run(reading({ list: [1, 3] }, 2))).toMatchObject({ check: "last" });
  });

  test("a thread that replaces a killed one gets them again", async () => {
    const accept = `({ before, reply }) => { while (reply.body !== before.get("thing/a")) {} }`;
    const run = tester(await bundles.probe({ accept }), { timeLimitMs: 200 });
    const verdicts = await Promise.all([1, 2, 1].map((reply) => run(reading(1, reply))));
    expect(verdicts.map(({ kind }) => kind)).toEqual(["pass", "unable", "pass"]);
  });
});

describe("a routine that misbehaves", () => {
  test("one that hangs is terminated, its verdict is unable, and the other tests still run", async () => {
    const application = await bundles.probe({ accept: "({ reply }) => { while (reply.body === 1) {} }" });
    const run = tester(application, { timeLimitMs: 200 });
    const verdicts = await Promise.all([0, 1, 2, 1, 3].map((reply) => run(probe(reply))));
    expect(verdicts.map(({ kind }) => kind)).toEqual(["pass", "unable", "pass", "unable", "pass"]);
    expect(verdicts[1]).toEqual({ kind: "unable", detail: "the acceptance test did not finish within 200 ms" });
  });

  test("a patient test gets four times the limit", async () => {
    const run = tester(await bundles.probe({ accept: "() => { for (;;); }" }), { timeLimitMs: 50 });
    const patient = { ...storedOf(probe(1)), isPatient: true };
    expect(await run(probe(1), patient)).toMatchObject({ detail: "the acceptance test did not finish within 200 ms" });
  });

  test("one that exhausts its memory is unable", async () => {
    const accept = "({ reply }) => { const all = []; while (reply.body === 1) all.push(new Array(1e5).fill(1.5)); }";
    const run = tester(await bundles.probe({ accept }), { timeLimitMs: 10_000, memoryMegabytes: 32 });
    const verdicts = await Promise.all([run(probe(1)), run(probe(2))]);
    expect(verdicts.map(({ kind }) => kind)).toEqual(["unable", "pass"]);
  });

  test("one that throws fails the change", async () => {
    const run = tester(await bundles.probe({ accept: '() => { throw new Error("oops"); }' }));
    const detail = expect.stringMatching(/^oops\n {2}at .*\(acceptance\.ts:1:\d+\)$/);
    expect(await run(probe(1))).toEqual({ kind: "fail", check: "acceptance-error", detail });
  });

  test("a missing bundle makes every test unable instead of waiting for ever", async () => {
    const application = await bundles.probe({});
    const run = tester({
      ...application,
      contract: application.contract,
      directory: bundles.brokenCopy(application.directory),
    });
    expect(await run(probe(1))).toMatchObject({ kind: "unable" });
    expect(await run(probe(1))).toMatchObject({ kind: "unable" });
  });
});
