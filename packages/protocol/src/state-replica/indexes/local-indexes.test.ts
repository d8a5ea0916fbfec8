import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { LocalIndexPort } from "../../application-port.ts";
import { MemoryRows } from "../../store/row-store.ts";
import type { Step } from "../context.ts";
import type { ListKeysEffect } from "../types.ts";
import { LocalIndexes } from "./local-indexes.ts";

const KEYS = ["a", "b", "c", "d", "e", "f", "g"];

/** One page for each row, and the number of rows. The index `recorded` prefers a row's record. */
const open = (definition: string): LocalIndexPort => ({
  objects: "row/",
  records: definition === "recorded" ? "record/" : undefined,
  update(pages, key, _before, { object, record }) {
    const value = object === null || object === "null" ? null : (record ?? object);
    pages.set("count", Number(pages.get("count")) + Number(value !== null) - Number(pages.get(key) !== null));
    pages.set(key, value);
  },
  mustExist: (page) => page === "child",
  heapBytesOf: () => 1,
  title: definition,
  audit: () => expect.unreachable(),
});

class Host {
  readonly rows = new MemoryRows();
  readonly values = new Map<string, string>();
  indexes: LocalIndexes;
  /** Answers that are on their way. */
  readonly #answers: (readonly [token: number, keys: string[]])[] = [];
  #wanted: readonly string[] = [];

  constructor() {
    this.indexes = this.restart();
  }

  restart(): LocalIndexes {
    const { values } = this;
    const headOf = (object: string) => (values.has(object) ? { stored: { bytes: values.get(object) } } : undefined);
    const verified = {
      indexPrefix: "0x",
      objectPrefix: "0o",
      headOf,
      get size() {
        return values.size;
      },
    };
    const objects = { verified, verifiedHead: headOf, countColdRead: () => undefined };
    this.indexes = new LocalIndexes(this.rows, objects as never, open, 40);
    this.#answers.length = 0;
    this.want(this.#wanted);
    return this.indexes;
  }

  want(definitions: readonly string[]): void {
    this.#wanted = definitions;
    this.indexes.want(definitions);
    this.endStep();
  }

  endStep(): void {
    const step: Step = { now: 0, wall: 0, effects: [] };
    this.indexes.run(step);
    this.indexes.trim();
    for (const { token, prefix, after } of step.effects as ListKeysEffect[])
      this.#answers.push([token, this.rows.keysAfter(prefix, after, 2)]);
  }

  verify(object: string, bytes: string): void {
    const before = this.values.get(object) ?? null;
    this.values.set(object, bytes);
    this.rows.set(`0o${object}`, new Uint8Array());
    this.indexes.verified(object, before, bytes);
  }

  answer(count = Number.POSITIVE_INFINITY): void {
    for (let left = count; left > 0 && this.#answers.length > 0; left--) {
      this.indexes.listed(...(this.#answers.shift() as [number, string[]]));
      this.endStep();
    }
  }

  /** Compares every complete index with the verified values, as changed by these. */
  check(changes: readonly (readonly [string, string])[]): void {
    const values = new Map([...this.values, ...changes]);
    const changed = () => changes.map(([object]) => object);
    const read = this.indexes.pagesAt({ changed, bytesOf: (object) => values.get(object) ?? null });
    for (const definition of this.#wanted.filter((each) => this.indexes.has(each))) {
      const expected = KEYS.map((key) => {
        const row = values.get(`row/${key}`) ?? "null";
        return row === "null" ? null : (definition === "recorded" && values.get(`record/${key}`)) || row;
      });
      expect(KEYS.map((key) => read(definition, key))).toEqual(expected);
      expect(Number(read(definition, "count"))).toBe(expected.filter((each) => each !== null).length);
    }
  }
}

const write = fc.oneof(
  fc.tuple(fc.constantFrom(...KEYS.map((key) => `row/${key}`)), fc.constantFrom("1", "2", "null")),
  fc.tuple(fc.constantFrom(...KEYS.map((key) => `record/${key}`)), fc.constantFrom("3", "4")),
);
const action = fc.oneof(
  { weight: 4, arbitrary: write.map((each) => (host: Host) => host.verify(each[0], each[1])) },
  { weight: 4, arbitrary: fc.constant((host: Host) => host.answer(1)) },
  { weight: 4, arbitrary: fc.array(write).map((changes) => (host: Host) => host.check(changes)) },
  fc.subarray(["plain", "recorded"]).map((wanted) => (host: Host) => host.want(wanted)),
  fc.constant((host: Host) => void host.restart()),
);

test("queries see the right rows at any point, whatever happens during builds and removals", async () => {
  const property = fc.property(fc.array(action, { maxLength: 120, size: "max" }), (actions) => {
    const host = new Host();
    for (const act of actions) act(host);
    host.want(["plain", "recorded"]);
    host.answer();
    expect(host.indexes.view).toMatchObject({ building: 0, damaged: 0 });
    host.check([]);
    host.want([]);
    host.answer();
    expect(host.rows.keysAfter("0x", "", 9).filter((key) => key !== "0x")).toEqual([]);
  });
  await fc.assert(property, { numRuns: 100 });
});

test.each(["child", "a"])("an index whose page %s is missing or unreadable declines until it is rebuilt", (page) => {
  const host = new Host();
  host.want(["plain"]);
  host.verify("row/a", "1");
  host.rows.set("0x1/a", new Uint8Array([123]));
  const read = host.restart().pagesAt();
  expect([read("plain", page), read("plain", "count")]).toEqual([undefined, undefined]);
  host.endStep();
  host.answer();
  expect([read("plain", "a"), host.indexes.view.damaged]).toEqual(["1", 1]);
});
