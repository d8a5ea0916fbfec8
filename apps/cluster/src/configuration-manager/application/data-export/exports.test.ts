import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { compileContract } from "@redoubt/application/internal";
import { expect, test } from "vitest";
import { z } from "zod";
import { testFolder } from "../../../../../../tooling/test/test-folder.test-support.ts";
import { pagesOf } from "./accounts.test-support.ts";
import { Exports } from "./exports.ts";

const ada = { name: "ada", role: "admin", via: "console" } as const;
const VERIFIER = `scrypt$15p3$0123abcd$${"a".repeat(22)}$${"b".repeat(43)}`;

function exportsOf(stored: Record<string, string | null>, sensitive: string[] = []) {
  const schema = z.strictObject({ memo: z.string().nullish(), pin: z.string(), limit: z.int() });
  const confidential = [{ field: "pin", visibleTo: "naming-operations" }] as const;
  const objects = { account: { key: "{owner}", anyKey: true, version: 2, schema, confidential, sensitive } } as const;
  const ping = { title: "Ping", readOnly: true, input: z.object({}), output: z.null(), access: [] };
  const compiled = compileContract({ name: "bank", title: "Bank", version: 2, objects, operations: { ping } });
  if (!compiled.ok) throw new Error(JSON.stringify(compiled.error));
  const bundles = testFolder();
  writeFileSync(
    join(bundles, "acceptance.mjs"),
    "export const upgrades = { account: { 2: (a) => ({ ...a, limit: 7 }) } };",
  );
  const holds = new Set<string>();
  const exports = new Exports({
    bundles,
    applications: { current: "", contracts: [compiled.value], contractOf: () => compiled.value },
    timeline: { publish: (cursor) => `${cursor}.77` },
    history: {
      end: async () => "5.0",
      hold: (_, cursor) => holds.add(cursor) && (() => void holds.delete(cursor)),
      valuesAt: async (names) => new Map(names.map((name) => [name, { number: 1, bytes: stored[name] ?? null }])),
      pagesAt: (prefix, _cursor, after) => pagesOf(new Map(Object.entries(stored)), prefix, after),
    },
  });
  return { exports, holds };
}

test("CSV has upgraded values, and no secrets, formulas, deleted or later objects", async () => {
  const { exports, holds } = exportsOf({
    "account/a%40b": '{"memo":"=1","pin":"1234"}',
    "account/b": '2:{"limit":1,"memo":null,"pin":"1234"}',
    "account/c": "null",
    "account/d": null,
    "account/e": `2:{"limit":1,"memo":"${VERIFIER}","pin":"1234"}`,
  });
  const { id, ...started } = await exports.start({ format: "csv", confidential: false }, ada);
  expect(started).toEqual({ cursor: "5.0.77", types: ["account"], omitted: ["account.pin"] });
  expect(await exports.page({ id, type: "account", after: "" }, ada)).toEqual({
    text: "$object,owner,memo,limit\r\naccount/a%40b,a@b,'=1,7\r\naccount/b,b,\\N,1\r\naccount/e,e,(omitted),1\r\n",
    objects: 3,
    next: null,
  });
  expect([...holds]).toEqual(["5.0"]);
  exports.end(id, ada);
  expect([...holds]).toEqual([]);
});

test("pages cover every object once, for the caller who started the export and its types only", async () => {
  const pin = "1".repeat(3_000);
  const names = Array.from({ length: 300 }, (_, at) => `account/${1_000 + at}`);
  const { exports } = exportsOf(Object.fromEntries(names.map((name) => [name, `2:{"limit":1,"pin":"${pin}"}`])));
  const request = { format: "jsonl", confidential: true } as const;
  await expect(exports.start({ ...request, types: ["$credential"] }, ada)).rejects.toThrow("expected one of account");
  const { id } = await exports.start(request, ada);
  const first = await exports.page({ id, type: "account", after: "" }, ada);
  const second = await exports.page({ id, type: "account", after: first.next ?? "" }, ada);
  const rows = (first.text + second.text)
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line));
  expect(rows).toEqual(names.map(($object) => ({ $object, owner: $object.slice(8), limit: 1, pin })));
  expect([first.objects, second.next]).toEqual([256, null]);
  const again = () => exports.page({ id, type: "account", after: first.next ?? "" }, ada);
  await exports.page({ id, type: "account", after: "" }, ada);
  expect(await Promise.all([again(), again()])).toEqual([second, second]);
  await expect(exports.page({ id, type: "$credential", after: "" }, ada)).rejects.toThrow("this export's types");
  await expect(exports.page({ id, type: "account", after: "" }, { ...ada, name: "bob" })).rejects.toThrow("again");
  exports.end(id, ada);
});

test.each([
  [false, '"limit":"redoubt:masked","memo":"redoubt:masked"', ["account.limit", "account.memo"]],
  [true, '"limit":1,"pin":"1"', undefined],
])("sensitive fields are masked, even absent ones, unless unmasked (%s)", async (confidential, fields, names) => {
  const { exports } = exportsOf({ "account/a": '2:{"limit":1,"pin":"1"}' }, ["limit", "memo"]);
  const { id, masked } = await exports.start({ format: "jsonl", confidential }, ada);
  const { text } = await exports.page({ id, type: "account", after: "" }, ada);
  exports.end(id, ada);
  expect([text, masked]).toEqual([`{"$object":"account/a","owner":"a",${fields}}\n`, names]);
});
