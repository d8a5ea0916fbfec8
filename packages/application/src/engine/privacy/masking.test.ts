import { withMismatch } from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import { z } from "zod";
import { compileContract } from "../../compiler/definition/compile-contract.ts";
import { maskedDetail } from "./mask-failure.ts";
import { maskText } from "./mask-text.ts";
import { MASK, maskerOf } from "./masked-fields.ts";

function compile(ofObject: string[], ofInput: string[]) {
  const schema = z.object({ id: z.string(), city: z.string(), notes: z.array(z.string()).optional(), pay: z.int() });
  const input = z.object({ id: z.string(), q: z.string() });
  const access = [{ object: "person/{id}", mode: "read" }] as const;
  return compileContract({
    name: "staff",
    title: "Staff",
    version: 1,
    objects: { person: { key: "{id}", schema, sensitive: ofObject } },
    operations: { find: { title: "Find", input, output: z.null(), access, sensitive: ofInput } },
  });
}
const compiled = compile(["notes", "pay"], ["q"]);
const contract = compiled.ok ? compiled.value : expect.fail(JSON.stringify(compiled));
const person = { city: "Bonn", notes: ['Said "never again"\nflu', ""], pay: 4200 };
const input = { id: "7", q: "Lovelace, Augusta Ada" };

test.each([
  [["wage"], [], 'there is no top-level field "wage"'],
  [["id"], [], "the names of objects are never masked"],
  [[], ["id"], 'is part of "person/{id}"'],
])("sensitive: %j and %j are refused", (ofObject, ofInput, message) => {
  expect(compile(ofObject, ofInput)).toMatchObject({
    error: [{ field: "sensitive", message: expect.stringContaining(message) }],
  });
});

test.each([
  [JSON.stringify(person), '{"city":"Bonn","notes":["# \\"#\\"\\n#",""],"pay":#}'],
  ['"Lovelace, A"... is not valid JSON', '"#"... is not valid JSON'],
  ["influence of 142007 on person/7", "influence of 142007 on person/7"],
])("the message %s is masked", (text, expected) => {
  expect(maskText(text, contract, input, [["person/7", person]])).toBe(expected.replaceAll("#", MASK));
});

test("the keys of a sensitive record are masked, and the names that a schema declares are not", () => {
  const notes = { "HIV/AIDS": { city: 1 }, gout: null };
  expect(maskText(`${JSON.stringify(notes)} at /notes/HIV~1AIDS/city`, contract, { notes }, [])).toBe(
    '{"#":{"city":#},"#":null} at /notes/#/city'.replaceAll("#", MASK),
  );
});

test("a message is masked entirely if the request has too many values to look for", () => {
  expect(maskText("note 4999", contract, { notes: Array.from({ length: 5_000 }, (_, at) => at) }, [])).toBe(MASK);
});

test("a failed test quotes no sensitive value, and keeps the mismatch for the manager", () => {
  const writes = [{ object: "person/7", before: JSON.stringify(person), after: '{"pay":9900}' }];
  const stored = {
    operation: "find",
    applicationVersion: "",
    principal: "",
    now: 0,
    input: "{}",
    reply: "",
    reads: [],
    writes,
  };
  const shown = (check: string, detail: string) => maskedDetail(contract, stored, { check, detail });
  const mismatch = { object: "person/7", path: ["pay"], expected: "4200", actual: "9900" };
  expect(shown("raise", withMismatch("4200 became 9900", mismatch))).toBe(
    withMismatch(`${MASK} became ${MASK}`, mismatch),
  );
  expect(shown("conserves", "the sum over person objects must be 4201, not -9")).not.toMatch(/\d/);
});

describe("a nested field", () => {
  const phone = z.object({ phone: z.string() });
  const schema = z.object({
    phone: z.string(),
    home: phone.nullable(),
    kin: z.array(z.union([phone, z.object({ name: z.string() })])),
    bySite: z.record(z.string(), phone),
  });
  const compileNested = (ofObject: string[], ofInput: string[] = []) =>
    compileContract({
      name: "staff",
      title: "Staff",
      version: 1,
      objects: { person: { key: "{id}", schema, sensitive: ofObject } },
      operations: {
        find: {
          title: "Find",
          input: z.object({ who: z.object({ id: z.string(), name: z.string() }) }),
          output: z.null(),
          access: [{ object: "person/{who.id}", mode: "read" }],
          sensitive: ofInput,
        },
      },
    });
  const paths = ["home.phone", "kin[].phone", "bySite.*.phone"];
  const value = {
    phone: "1",
    home: { phone: "2" },
    kin: [{ phone: "3" }, { name: "4" }],
    bySite: { a: { phone: "5" } },
  };

  test("is masked in objects, arrays, unions and records, and only there", () => {
    expect(compileNested([...paths, "kin.name"], ["who.name"]).ok).toBe(true);
    expect(JSON.stringify(maskerOf(paths, () => MASK)(value)).match(/\d/g)).toEqual(["1", "4"]);
  });

  test("is masked in messages", () => {
    const nested = compileNested(["home.phone"]);
    const objects = [["person/7", { home: { phone: "+99955123456" } }]] as const;
    expect(nested.ok && maskText("GET /?to=%2B99955123456", nested.value, {}, objects)).toBe(`GET /?to=%2B${MASK}`);
  });

  test.each([
    [["home.fax"], [], 'there is no field "home.fax"'],
    [["phone.*"], [], 'there is no field "phone.*"'],
    [[], ["who.id"], 'is part of "person/{who.id}"'],
    [[], ["who"], 'is part of "person/{who.id}"'],
  ])("%j and %j are refused", (ofObject, ofInput, message) => {
    expect(compileNested(ofObject, ofInput)).toMatchObject({ error: [{ message: expect.stringContaining(message) }] });
  });
});
