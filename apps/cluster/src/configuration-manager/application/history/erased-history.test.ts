import { eraseInBatch } from "@redoubt/protocol";
import { decodeStoredBatch, ERASURE_LIMITS, encodeBatch, erasedAtOf, erasureMarker } from "@redoubt/shared";
import { expect, onTestFinished, test } from "vitest";
import { createHasher } from "../../../runtime/hasher.ts";
import { emptyPlan, Planner } from "../repairs/planning/planner.ts";
import { MemoryCluster, VERSION } from "../repairs/testing/memory-cluster.test-support.ts";
import { PastReadsJudge } from "./past-reads.ts";
import { ERASED_AT, StoredHistory } from "./stored-history.test-support.ts";
import type { HistoryChange } from "./stream-types.ts";

const ADA = "ada@example.org";
const [PAGE, UNIQUE] = ["$index/user.byEmail/0", "$unique/user.email/a"];
const page = (...keys: string[]) => ({ entries: keys.map((key) => [`${key}@example.org`, key]) });
const mail = (id: string, to: string) => ({ [`$effect/${id}`]: { payload: { to } }, [`$outbox/${id}`]: { id } });

/** Ada registers, gets two mails of which one is delivered, and leaves. Bob stays, and then takes her address. */
function withAda(): StoredHistory {
  const stored = new StoredHistory();
  const registration = { "user/ada": { email: ADA }, [PAGE]: page("ada"), [UNIQUE]: "ada", ...mail("1", ADA) };
  stored.add([
    { operation: "register", input: { email: ADA }, writes: registration },
    {
      operation: "register",
      input: { email: "bob@" },
      writes: { "user/bob": { email: "bob@" }, [PAGE]: page("ada", "bob") },
    },
  ]);
  stored.add([{ operation: "$outbox-read", reads: ["$effect/1"], reply: { to: ADA } }]);
  stored.add([{ operation: "$outbox-record", writes: { "$effect/1": null, "$outbox/1": null } }]);
  stored.add([
    { operation: "invite", reads: ["user/ada"], reply: { to: ADA }, writes: { "note/1": {}, ...mail("2", "later") } },
  ]);
  stored.add([{ operation: "refused", principal: "user:ada", input: { email: ADA } }]);
  stored.add([{ operation: "leave", writes: { "user/ada": null, [PAGE]: page("bob"), [UNIQUE]: null } }]);
  stored.add([{ operation: "login", input: { email: ADA }, reads: [UNIQUE] }]);
  stored.add([{ operation: "claim", input: { email: "bob's now" }, writes: { [UNIQUE]: "bob" } }]);
  return stored;
}

const eraseAda = (stored: StoredHistory) => stored.erase([{ object: "user/ada", through: 1 }], ["user:ada"]);

async function changesOf({ reader }: StoredHistory, from?: string): Promise<HistoryChange[]> {
  const all: HistoryChange[] = [];
  for await (const { changes } of reader.read({ job: "test", from })) all.push(...changes);
  return all;
}

test.each([
  ["read it", { reads: ["user/ada"] }],
  ["wrote it", { writes: { "user/ada": { email: ADA, city: "Rome" } } }],
  ["looked up its unique value", { reads: [UNIQUE] }],
])("a plan reports an object if a held user %s", (_, request) => {
  const planFor = (held: string) => {
    const stored = new StoredHistory();
    stored.add([{ writes: { "user/ada": { email: ADA }, "user/bob": {}, [UNIQUE]: "ada" } }]);
    stored.add([{ principal: "user:eve", ...request }]);
    stored.add([{ principal: "user:cy", writes: { "note/1": {} } }]);
    stored.add([{ writes: { "user/ada": null, "user/bob": null, [UNIQUE]: null } }]);
    const targets = [
      { object: "user/ada", through: "writes" in request ? 2 : 1 },
      { object: "user/bob", through: 1 },
    ];
    return stored.erase(targets, [], [held]);
  };
  expect(planFor("user:eve").held).toEqual([{ object: "user/ada", principal: "user:eve" }]);
  expect(JSON.stringify(planFor("user:cy"))).not.toMatch(/held|user:cy/);
});

test("an erasure takes the values with their copies, and leaves the rest and who did what", async () => {
  const stored = withAda();
  const before = await changesOf(stored);
  expect(eraseAda(stored)).toMatchObject({ versions: 6, requests: 7, effects: 1, kept: ["$effect/2", "$outbox/2"] });
  const after = await changesOf(stored);
  expect(JSON.stringify(after)).not.toContain(ADA);
  expect(after.map(({ erasedAt }) => erasedAt === ERASED_AT)).toEqual([
    true,
    false,
    true,
    true,
    true,
    true,
    true,
    true,
    false,
  ]);
  const outline = ({ requestId, principal, operation, now, writes }: HistoryChange) => [
    requestId,
    principal,
    operation,
    now,
    writes.map(({ object, number }) => [object, number]),
  ];
  expect(after.map(outline)).toEqual(before.map(outline));
  expect(after[1]).toMatchObject({ input: before[1]?.input, writes: [{ after: '{"email":"bob@"}' }, {}] });
  expect(after[6]?.writes.map((write) => write.after)).toEqual(["null", JSON.stringify(page("bob")), "null"]);
  expect(stored.mismatches).toEqual([]);
});

test("a repeated order erases only what has been replaced since, and a newest version stays even if it is ordered", async () => {
  const stored = withAda();
  eraseAda(stored);
  expect(stored.erase([{ object: "user/bob", through: 1 }])).toMatchObject({
    kept: ["user/bob", PAGE, UNIQUE],
    versions: 0,
  });
  stored.add([{ operation: "$outbox-record", writes: { "$effect/2": null, "$outbox/2": null } }]);
  expect(eraseAda(stored)).toMatchObject({ versions: 2, requests: 1, effects: 1, kept: [] });
  expect(JSON.stringify(await changesOf(stored))).not.toContain("later");
});

test("an order that does not fit into one plan is finished in further rounds", async () => {
  const [once, inRounds] = [withAda(), withAda()];
  eraseAda(once);
  const limits = { ...ERASURE_LIMITS };
  onTestFinished(() => void Object.assign(ERASURE_LIMITS, limits));
  Object.assign(ERASURE_LIMITS, { editBytesMax: 150 });
  let rounds = 1;
  while (!eraseAda(inRounds).isComplete) expect(++rounds).toBeLessThan(20);
  expect(rounds).toBeGreaterThan(2);
  expect(await changesOf(inRounds)).toEqual(await changesOf(once));
});

test("a replica cannot pass a batch or a version off as erased", async () => {
  const stored = withAda();
  eraseAda(stored);
  const truth = await changesOf(stored, "2.0");
  const blank = (bytes: Uint8Array) => {
    const edit = { index: 0, writes: [0, 1] };
    return encodeBatch(eraseInBatch(createHasher(), decodeStoredBatch(bytes), [edit], { at: 1, number: 1 }));
  };
  stored.lie = (records) => ({ ...records, batches: records.batches.map(blank) });
  expect(await changesOf(stored, "2.0")).toEqual(truth);
  expect(stored.mismatches).toEqual(["state-replica-1"]);
  const other = withAda();
  other.lie = ({ versions, ...records }) => ({
    ...records,
    versions: versions.map((each) =>
      each && "version" in each
        ? { version: { ...each.version, bytes: erasureMarker({ at: 1, digest: each.version.c1 }) } }
        : each,
    ),
  });
  const valueAt = async ({ reader }: StoredHistory) =>
    (await reader.valuesAt(["user/ada"], "3.0")).get("user/ada")?.bytes;
  expect([await valueAt(other), erasedAtOf(await valueAt(stored))]).toEqual([`{"email":"${ADA}"}`, ERASED_AT]);
});

test("a history check and a scan of an earlier state say which erased value they need", async () => {
  const stored = withAda();
  eraseAda(stored);
  const passing = {
    judge: async (all: readonly unknown[]) => all.map(() => ({ kind: "pass" }) as const),
    close: async () => {},
  };
  const { contract } = VERSION;
  const judge = new PastReadsJudge(passing, { contract, contractOf: () => contract, history: stored.reader });
  const judgements = await judge.judge(await changesOf(stored));
  expect(judgements.map(({ kind }) => kind)).toEqual([...Array(8).fill("unjudged"), "pass"]);
  expect(judgements[1]).toMatchObject({
    check: "erased",
    detail: expect.stringContaining(`${PAGE}, which was erased at 2026-02-01`),
  });
  await expect(stored.reader.pagesAt("user/", "3.0").next()).rejects.toThrow("user/ada, which was erased");
});

test("a repair passes erased requests that it does not affect, and refuses to guess the others", async () => {
  const stored = new StoredHistory();
  stored.add([{ writes: { "other/1": 1 } }], [{ writes: { "note/1": 1 } }]);
  stored.add([{ reads: ["note/1"], writes: { "user/ada": 1 } }], [{ writes: { "user/ada": null } }]);
  eraseAda(stored);
  const changes = await changesOf(stored);
  const planWithout = async (at: number) => {
    const start = { version: VERSION.hash, removed: [changes[at]?.requestId ?? ""], earlier: [], cursor: "1.0" };
    const planner = new Planner(emptyPlan(start), new MemoryCluster().ports);
    await planner.take({ changes, cursor: "3.0" });
    return planner.plan.overlay.map(([object]) => object);
  };
  expect(await planWithout(0)).toEqual(["other/1"]);
  for (const at of [1, 2])
    await expect(planWithout(at)).rejects.toThrow(`needs the input of request ${changes[2]?.requestId}`);
});
