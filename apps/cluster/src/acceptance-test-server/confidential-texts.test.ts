import type { ContractJson } from "@redoubt/application/internal";
import { MemoryRows } from "@redoubt/protocol";
import type { Batch, Decision } from "@redoubt/shared";
import { describe, expect, it } from "vitest";
import { ConfidentialTexts } from "./confidential-texts.ts";

const contract = {
  objects: { account: { confidential: [{ field: "holder", visibleTo: "naming-operations" }] }, note: {} },
} as unknown as ContractJson;

interface Change {
  readonly id: string;
  readonly writes: Readonly<Record<string, unknown>>;
}

const change = (...entries: Change[]): Batch =>
  entries.map(({ id, writes }) => ({
    ticket: { body: { requestId: id, attempt: 1 } },
    writes: Object.entries(writes).map(([object, value]) => ({
      object,
      bytes: typeof value === "string" ? value : JSON.stringify(value),
    })),
  })) as unknown as Batch;

const verified = (id: string): Decision =>
  ({ kind: "verified", change: { requestId: id, attempt: 1, digest: "" } }) as unknown as Decision;

const holder = (name: string) => ({ holder: name, checking: 1 });
const finds = (texts: ConfidentialTexts, name: string): boolean =>
  texts.find(name.toLowerCase().replaceAll(/[^a-z0-9]/g, ""), () => true) !== undefined;

const inStore = (rows = new MemoryRows()) => new ConfidentialTexts(contract, { rows, memoryBytes: 1024 * 1024 });

describe.each([
  ["in a store", inStore],
  ["in memory", () => new ConfidentialTexts(contract)],
])("ConfidentialTexts %s", (_where, create) => {
  it("indexes a value once its change is verified, and drops it once a later change is", () => {
    const texts = create();
    texts.stored(change({ id: "one", writes: { "account/1": holder("Amara Okafor"), "note/1": "no JSON" } }));
    expect(finds(texts, "Amara Okafor")).toBe(false);
    texts.decided([verified("one")]);
    expect(finds(texts, "Amara Okafor")).toBe(true);
    texts.stored(change({ id: "two", writes: { "account/1": holder("Benedikt Moretti") } }));
    expect(finds(texts, "Benedikt Moretti")).toBe(false);
    texts.decided([verified("two")]);
    expect([finds(texts, "Amara Okafor"), finds(texts, "Benedikt Moretti")]).toEqual([false, true]);
    texts.stored(change({ id: "three", writes: { "account/1": null } }));
    texts.decided([verified("three")]);
    expect(finds(texts, "Benedikt Moretti")).toBe(false);
  });

  it("keeps the last verified value when pending changes change it and revert it", () => {
    const texts = create();
    texts.stored(change({ id: "one", writes: { "account/1": holder("Amara Okafor") } }));
    texts.decided([verified("one")]);
    texts.stored(change({ id: "two", writes: { "account/1": holder("Benedikt Moretti") } }));
    texts.stored(change({ id: "three", writes: { "account/1": holder("Amara Okafor") } }));
    texts.decided([verified("two"), verified("three")]);
    expect([finds(texts, "Amara Okafor"), finds(texts, "Benedikt Moretti")]).toEqual([true, false]);
  });

  it("indexes the last value that a batch writes, even if that is the value from before the batch", () => {
    const texts = create();
    const write = (id: string, name: string): Change => ({ id, writes: { "account/1": holder(name) } });
    for (const round of ["one", "two"]) {
      texts.stored(change(write(round, "Benedikt Moretti"), write("last", "Amara Okafor")));
      texts.decided([verified(round)]);
      expect([finds(texts, "Amara Okafor"), finds(texts, "Benedikt Moretti")]).toEqual([true, false]);
    }
  });
});

describe("a replica's ConfidentialTexts", () => {
  it("is the same after a restore, whatever was pending, from a checkpoint that does not grow with the values", () => {
    const rows = new MemoryRows();
    const texts = inStore(rows);
    const emptyBytes = Buffer.concat(texts.save()).length;
    for (let index = 0; index < 900; index++) {
      texts.stored(change({ id: `id ${index}`, writes: { [`account/${index}`]: holder(`Customer ${index} here`) } }));
      texts.decided([verified(`id ${index}`)]);
    }
    expect(Buffer.concat(texts.save()).length).toBe(emptyBytes);
    texts.stored(change({ id: "pending", writes: { "account/5": holder("Carolina Petrenko") } }));
    const copy = inStore(rows.copy());
    copy.restore(texts.save());
    expect(copy.save()).toEqual(texts.save());
    const found = () => ["Carolina Petrenko", "Customer 5 here", "Customer 899 here"].map((name) => finds(copy, name));
    copy.stored(change({ id: "revert", writes: { "account/5": holder("Customer 5 here") } }));
    copy.decided([verified("pending")]);
    expect(found()).toEqual([true, false, true]);
    copy.decided([verified("revert")]);
    expect(found()).toEqual([false, true, true]);
  });

  it("evicts the oldest pending changes first, so that an attacker's changes use bounded space", () => {
    const rows = new MemoryRows();
    const texts = inStore(rows);
    for (let index = 0; index < 40_000; index++)
      texts.stored(change({ id: `id ${index}`, writes: { "account/1": holder(`Invented name ${index}`) } }));
    const size = [...texts.save()].reduce((sum, part) => sum + part.length, 0);
    expect(size).toBeLessThan(8_000_000);
    expect(rows.rows.size).toBeLessThan(40_000);
    texts.decided([verified("id 0"), verified("id 39999")]);
    expect([finds(texts, "Invented name 0"), finds(texts, "Invented name 39999")]).toEqual([false, true]);
  });
});

it("removes the values of aborted changes from the store once an erasure is finished, also after a restart", () => {
  const rows = new MemoryRows();
  const texts = inStore(rows);
  texts.stored(change({ id: "aborted", writes: { "account/1": holder("Amara Okafor") } }));
  texts.decided([{ kind: "erased", number: 1, plan: new Uint8Array() }]);
  texts.stored(change({ id: "pending", writes: { "account/2": holder("Bela Varga") } }));
  const restarted = inStore(rows);
  restarted.restore(texts.save());
  restarted.erased(1);
  expect([...rows.rows.keys()].filter((key) => key.startsWith("lp"))).toEqual(["lppending/1"]);
});
