import { expect, test } from "vitest";
import { z } from "zod";
import { compileContract } from "../../compiler/definition/compile-contract.ts";
import type { OperationContract } from "../../model/contract/contract-json.ts";
import { factsOfTicket, newIdOf, newNumberOf } from "../../model/names/request-facts.ts";
import { mustCompile } from "../../test-kit/cluster/must-compile.ts";
import { StoredData } from "./stored-data.ts";

const contract = mustCompile({
  name: "notes",
  title: "Notes",
  version: 1,
  objects: { note: { key: "{owner}/{id}", schema: z.string(), linked: true } },
  operations: {
    add: {
      title: "Add",
      input: z.object({ id: z.string() }),
      output: z.null(),
      access: ["{id}", "{$new}", "{$newNumber}"].map((id) => ({
        object: `note/{$user}/${id}`,
        mode: "create" as const,
      })),
    },
  },
});
const ticket = { operation: "add", principal: "user:ada", now: 0, seed: "one" };

test("only objects that are named after the request's own ids count as new", () => {
  const asked: string[] = [];
  const readNew = (object: string): null => {
    asked.push(object);
    return null;
  };
  new StoredData(contract).resolve(ticket, '{"id":"a"}', () => undefined, readNew);
  const facts = factsOfTicket(ticket);
  expect(asked).toEqual([`note/ada/${newIdOf(facts)}`, `note/ada/${newNumberOf(facts)}`]);
});

test("a unique value counts as new only if it has twelve digits of the new ID", () => {
  const data = new StoredData(
    mustCompile({
      name: "posts",
      title: "Posts",
      version: 1,
      objects: { post: { key: "{id}", schema: z.object({ a: z.string(), b: z.string() }), unique: [["a"], ["b"]] } },
      operations: {
        add: {
          title: "Add",
          input: z.object({}),
          output: z.null(),
          access: [{ object: "post/{$new}", mode: "create" }],
        },
      },
    }),
  );
  const id = newIdOf(factsOfTicket(ticket));
  const value = JSON.stringify({ a: `hello-${id.slice(0, 12)}`, b: `hello-${id.slice(0, 11)}` });
  const writes = [{ object: `post/${id}`, value }];
  data.resolve(ticket, "{}", () => null);
  const derived = data.deriveIndexWrites(writes, () => null);
  const holders = derived.kind === "derived" ? derived.reads.filter((name) => name.startsWith("$unique/post.a/")) : [];
  expect(holders).toHaveLength(1);
  expect(data.newNames(ticket, "{}", writes)).toEqual({ id, holders });
  expect(data.newNames(ticket, "{}", [{ object: "post/old", value }])).toBeUndefined();
});

test("requests that share a seed, as shadow runs do, each get their own scope", () => {
  const data = new StoredData(contract);
  const firstOf = (input: string, principal: string) => {
    const declared = data.declareScoped(contract.operations.add as OperationContract, input, { ...ticket, principal });
    return declared.ok ? declared.value[0]?.object : declared.error;
  };
  expect(firstOf('{"id":"a"}', "user:ada")).toBe("note/ada/a");
  expect(firstOf('{"id":"b"}', "user:ada")).toBe("note/ada/b");
  expect(firstOf('{"id":"b"}', "user:bo")).toBe("note/bo/b");
  expect(firstOf("{", "user:bo")).toBe("the input is not JSON");
});

test("a split whose new page is missing names the next pages too, so that later splits need no fetch", () => {
  const note = { key: "{id}", schema: z.object({ rank: z.int() }), indexes: { all: { by: [], order: ["rank"] } } };
  const add = { title: "Add", input: z.object({}), output: z.null(), access: [] };
  const indexed = compileContract({
    name: "notes",
    title: "Notes",
    version: 1,
    objects: { note },
    operations: { add },
  });
  if (!indexed.ok) throw new Error(JSON.stringify(indexed.error));
  const data = new StoredData(indexed.value);
  const cache = new Map<string, string | null>();
  let fetches = 0;
  for (let rank = 0; rank < 1_000;) {
    const object = `note/${rank}`;
    const read = (name: string) => (name === object ? null : cache.get(name));
    const derived = data.deriveIndexWrites([{ object, value: JSON.stringify({ rank }) }], read);
    if (derived.kind === "failed") throw new Error(derived.detail);
    for (const name of [...derived.reads, ...(derived.upcoming ?? [])]) if (!cache.has(name)) cache.set(name, null);
    for (const write of derived.writes) cache.set(write.object, write.value);
    if (derived.upcoming) fetches++;
    else rank++;
  }
  expect(Number(cache.get("$index/note.all/last"))).toBeGreaterThan(30);
  expect(fetches).toBeLessThan(8);
});
