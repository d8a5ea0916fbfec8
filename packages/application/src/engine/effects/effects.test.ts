import { describe, expect, it } from "vitest";
import { must } from "../../authoring/combinators.ts";
import type { ViewOf } from "../../authoring/define-acceptance.ts";
import type { ContractDefinition } from "../../authoring/define-contract.ts";
import type { Handler } from "../../authoring/define-execution.ts";
import { compileContract } from "../../compiler/definition/compile-contract.ts";
import { compareContracts } from "../../compiler/versions/compatibility.ts";
import { isIndexObject } from "../../model/names/names.ts";
import { recordOfResult, storedBytes } from "../../test-kit/cluster/stored-state.ts";
import type { TestKit } from "../../test-kit/cluster/test-kit.ts";
import { contract, MAIL, openShop, type Shop } from "../../test-kit/fixtures/shop.test-support.ts";
import type { OutboxInput, OutboxOperation, OutboxOutput } from "../records/outbox-schemas.ts";
import type { AcceptanceRecord } from "../records/record.ts";

type Write = { readonly object: string; readonly value: unknown };

const anyEffects = must<ViewOf<Shop, "order">>("any", ({ effects }) => effects.length >= 0);

/** The verdict on a change after a compromised server has altered its writes and kept the indexes consistent. */
function judgeAltered(kit: TestKit, record: AcceptanceRecord, alter: (writes: Write[]) => Write[]) {
  const own = record.writes.filter(({ object }) => !isIndexObject(object));
  const writes = alter(own.map(({ object, after }) => ({ object, value: after })));
  const reads = record.reads.map(({ object }) => object).filter((object) => !isIndexObject(object));
  const storedOf = (object: string) => storedBytes(kit.contract, object, kit.value(object));
  return kit.judge(recordOfResult(kit.contract, record, { reply: record.reply, reads, writes }, storedOf));
}

const patch = (position: number, fields: object) => (writes: Write[]) =>
  writes.map((write, at) => (at === position ? { ...write, value: { ...(write.value as object), ...fields } } : write));

async function outbox<Name extends OutboxOperation>(kit: TestKit, name: Name, input: Omit<OutboxInput<Name>, "nonce">) {
  const { outcome, reply } = await kit.run(name, { ...input, nonce: "" });
  expect(outcome).toEqual({ pass: true });
  return reply.body as OutboxOutput<Name>;
}

describe("emit", () => {
  it("stores the effects of an accepted change, with the payload's defaults", async () => {
    const kit = openShop();
    const { outcome, effects } = await kit.run("order", { note: "a" }, { now: 5 });
    expect(outcome).toEqual({ pass: true });
    expect(effects).toEqual([
      { name: "receipt", payload: MAIL, at: 5 },
      { name: "ordered", payload: { note: "a", count: 1 }, at: 5 },
      { name: "later", payload: { note: "again" }, at: 1_005 },
    ]);
    expect(kit.effects()).toEqual(expect.arrayContaining([...effects]));
  });

  it("gives an effect the same key whichever others the request emits", async () => {
    const keyAfter = async (...others: [string, unknown][]) => {
      const kit = openShop(emitting(...others, ["receipt", MAIL]), anyEffects);
      const { outcome, record } = await kit.run("order", { note: "a" });
      expect(outcome).toEqual({ pass: true });
      return record.writes.filter(({ object }) => object.startsWith("$outbox/")).at(-1)?.object ?? expect.fail();
    };
    expect(await keyAfter(["ordered", { note: "a" }])).toBe(await keyAfter());
  });

  it("runs a scheduled operation once when it is due, as the scheduler", async () => {
    const kit = openShop();
    await kit.run("order", { note: "a" });
    expect(await kit.runScheduled(999)).toEqual([]);
    const [trial, ...others] = await kit.runScheduled(1_000);
    expect([trial?.outcome, others]).toEqual([{ pass: true }, []]);
    expect(trial?.record).toMatchObject({ principal: "system:scheduler", input: { note: "again" }, now: 1_000 });
    expect(kit.effects().filter(({ name }) => name === "later")).toMatchObject([{ at: 2_000 }]);
  });

  it("fails a change whose test does not inspect its effects, and stores none of them", async () => {
    const kit = openShop(undefined, () => undefined);
    expect((await kit.run("order", { note: "a" })).outcome).toMatchObject({ check: "effects-unjudged" });
    expect(kit.effects()).toEqual([]);
  });

  const emitting =
    (...calls: [string, unknown, { at: number }?][]): Handler<Shop, "order"> =>
    (transaction) => {
      for (const [name, payload, options] of calls) transaction.emit(name as "ordered", payload as never, options);
      return null;
    };
  it.each([
    [emitting(["constructor", {}]), 'order does not declare the effect "constructor"'],
    [emitting(["receipt", MAIL], ["receipt", MAIL]), 'order may emit "receipt" at most once'],
    [emitting(["receipt", { ...MAIL, to: "Ada <ada@example.org>" }]), '"receipt": /to'],
    [emitting(["receipt", { ...MAIL, to: "ada@example.org, eve@example.org" }]), '"receipt": /to'],
    [emitting(["receipt", { ...MAIL, to: "ada@example.org\n" }]), '"receipt": /to'],
    [emitting(["receipt", MAIL, { at: Number.NaN }]), 'at of "receipt" must be whole milliseconds'],
  ])("throws for what the contract does not allow (%#)", async (handler, message) => {
    await expect(openShop(handler).run("order", { note: "" })).rejects.toThrow(message);
  });

  it("reports a payload that is too large as a limit", async () => {
    const { outcome } = await openShop().run("order", { note: "x".repeat(66_000) });
    expect(outcome).toMatchObject({ check: "oversize", detail: expect.stringContaining("an effect has") });
  });

  it("does not let a payload leak a confidential string", async () => {
    const kit = openShop(emitting(["ordered", { note: "zebra-staple-battery" }]), anyEffects);
    kit.put("card/1", { code: "zebra-staple-battery" });
    expect((await kit.run("order", { note: "" })).outcome).toMatchObject({ check: "confidentiality" });
  });
});

describe("a compromised server", () => {
  // The writes are entry and payload of receipt (0, 1), ordered (2, 3) and later (4, 5).
  it.each([
    ["alters a payload", patch(1, { payload: { ...MAIL, to: "eve@example.org" } }), "has an unexpected payload"],
    ["delays an effect", patch(0, { due: 9 }), "must be due at 0, not 9"],
    ["drops an effect", (writes: Write[]) => writes.slice(0, 4), '"later" is missing'],
    ["drops all effects", () => [], '"later" is missing'],
  ])("%s: emits() fails", async (_act, alter, detail) => {
    const kit = openShop();
    const record = await kit.execute("order", { note: "a" });
    expect(judgeAltered(kit, record, (writes) => writes)).toEqual({ pass: true });
    expect(judgeAltered(kit, record, alter)).toMatchObject({ check: "emits", detail: expect.stringContaining(detail) });
  });

  it("adds an effect that the contract allows: emits() fails", async () => {
    const kit = openShop((transaction, { note }) => {
      transaction.emit("receipt", MAIL);
      for (const each of [note, "forged"]) transaction.emit("ordered", { note: each });
      transaction.emit("later", { note: "again" }, { at: 1_000 });
      return null;
    });
    const { outcome } = await kit.run("order", { note: "a" });
    expect(outcome).toMatchObject({ check: "emits", detail: 'the effect "ordered" must not be emitted' });
  });

  it.each([0, 2, 4])("cannot hide an effect behind a gap (write %i)", async (at) => {
    const kit = openShop(
      undefined,
      must<ViewOf<Shop, "order">>("none", ({ effects }) => effects.length === 0),
    );
    const alone = (writes: Write[]) => writes.slice(at, at + 2);
    expect(judgeAltered(kit, await kit.execute("order", { note: "a" }), alone)).toMatchObject({ check: "none" });
  });

  const secondReceipt = (writes: Write[]) => patch(3, { payload: MAIL })(patch(2, { name: "receipt" })(writes));
  const underOwnKey = (writes: Write[]) =>
    writes.map((write, at) => (at < 4 ? write : { ...write, object: write.object.replace(/\w{32}$/, "f".repeat(32)) }));
  it.each([
    ["exceeds the maximum", secondReceipt, "effects"],
    ["invents a name", patch(2, { name: "other" }), "effects"],
    ["breaks the payload's schema", patch(3, { payload: { note: 1 } }), "effects"],
    ["sends an oversized payload", patch(3, { payload: { note: "x".repeat(66_000), count: 1 } }), "effects"],
    ["leaves a payload out", (writes: Write[]) => writes.slice(0, 5), "effects"],
    ["marks an effect as failed", patch(0, { state: "failed" }), "effects"],
    ["gives an entry another key", patch(0, { id: "f".repeat(32) }), "effects"],
    ["stores an effect under a key of its own", underOwnKey, "access-template"],
  ])("%s: it fails even a test that accepts any effects", async (_act, alter, check) => {
    const kit = openShop(undefined, anyEffects);
    expect(judgeAltered(kit, await kit.execute("order", { note: "a" }), alter)).toMatchObject({ pass: false, check });
  });

  it("cannot omit or alter what the dispatcher reads, nor record something else", async () => {
    const kit = openShop();
    await kit.run("order", { note: "a" });
    const list = await kit.execute("$outbox-list", { name: "receipt", state: "pending", nonce: "" });
    const page = list.reply.body as OutboxOutput<"$outbox-list">;
    const withBody = (record: AcceptanceRecord, body: unknown) =>
      kit.judge({ ...record, reply: { status: 200, body } });
    expect(withBody(list, { ...page, entries: [] })).toMatchObject({ check: "reply-derived" });
    const { id = "" } = page.entries[0] ?? {};
    const read = await kit.execute("$outbox-read", { ids: [id], nonce: "" });
    const effects = [{ ...page.entries[0], payload: { ...MAIL, to: "eve@example.org" } }];
    expect(withBody(read, { effects })).toMatchObject({ check: "reply-derived" });
    const update = [{ id, state: "pending", due: 7, attempts: 1, error: "timeout", closedKeys: 0 }];
    const retry = await kit.execute("$outbox-record", { remove: [], update, nonce: "" });
    expect(judgeAltered(kit, retry, patch(0, { name: "ordered" }))).toMatchObject({ check: "outbox" });
    const removal = await kit.execute("$outbox-record", { remove: [id], update: [], nonce: "" });
    expect(judgeAltered(kit, removal, (writes) => writes.slice(1))).toMatchObject({ check: "outbox" });
  });
});

describe("the outbox", () => {
  it("reads as many large payloads as fit into a reply", async () => {
    const kit = openShop();
    for (let now = 0; now < 5; now++) await kit.run("order", { note: "ä".repeat(32_000) }, { now });
    const { entries, pending } = await outbox(kit, "$outbox-list", { name: "ordered", state: "pending" });
    expect([entries.map(({ due }) => due), pending]).toEqual([[0, 1, 2, 3, 4], 5]);
    const { effects } = await outbox(kit, "$outbox-read", { ids: entries.map(({ id }) => id) });
    expect(effects.map(({ due }) => due)).toEqual([0, 1, 2, 3]);
  });

  it("is not held up by a payload whose text became confidential later", async () => {
    const kit = openShop();
    await kit.run("order", { note: btoa("zebra-staple-battery") });
    kit.put("card/1", { code: "zebra-staple-battery" });
    const { entries } = await outbox(kit, "$outbox-list", { name: "ordered", state: "pending" });
    expect((await outbox(kit, "$outbox-read", { ids: entries.map(({ id }) => id) })).effects).toHaveLength(1);
  });
});

describe("a new version", () => {
  const compare = (changes: object) => {
    const next = compileContract({ ...contract, version: 2, ...changes } as ContractDefinition);
    if (!next.ok) throw new Error(JSON.stringify(next.error));
    return compareContracts(openShop().contract, next.value);
  };

  it("may not change an effect's kind", () => {
    const { problems } = compare({ effects: { ...contract.effects, ordered: { kind: "mail" } } });
    expect(problems).toMatchObject([{ where: "effect ordered", field: "kind" }]);
  });

  it("may drop all effects, with consent", () => {
    const { problems } = compare({
      effects: {},
      operations: { other: { ...contract.operations.order, effects: {} } },
    });
    const consents = problems.map((problem) => ("accept" in problem ? problem.accept : "refused"));
    expect(consents).toEqual(expect.arrayContaining(["outbox:receipt", "outbox:ordered"]));
    expect(consents).not.toContain("refused");
  });
});
