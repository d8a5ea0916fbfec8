import { describe, expect, it } from "vitest";
import { z } from "zod";
import type { OperationDefinition } from "../../authoring/define-contract.ts";
import { secret } from "../../authoring/secret.ts";
import { readersOf } from "../../model/schemas/contract-readers.ts";
import { compileContract } from "./compile-contract.ts";

const compile = (operation: Partial<OperationDefinition>) =>
  compileContract({
    name: "site",
    title: "Site",
    version: 1,
    users: {},
    objects: {},
    operations: { call: { title: "Call", input: z.object({}), output: z.object({}), access: [], ...operation } },
  });

function problemsOf(operation: Partial<OperationDefinition>): string {
  const compiled = compile(operation);
  return compiled.ok ? "" : compiled.error.map(({ field, message }) => `${field}: ${message}`).join("\n");
}

const pin = secret(z.string()).length(4);

describe("secret()", () => {
  it("is found in objects, arrays and optional fields, and the sealed input may hold any string there", () => {
    const plain = z.string().max(4);
    const input = z.object({
      plain,
      a: secret(plain.optional()),
      b: pin.nullable(),
      cards: z.array(z.object({ pin })).optional(),
      mail: secret(z.email()),
    });
    const compiled = compile({ input });
    if (!compiled.ok) throw new Error(JSON.stringify(compiled.error));
    expect(compiled.value.operations.call?.secrets?.fields).toEqual(["a", "b", "cards[].pin", "mail"]);
    expect(compiled.value.operations.call?.input.properties).toMatchObject({ a: { maxLength: 4, writeOnly: true } });
    const long = "f".repeat(64);
    const sealed = { plain: "x", a: long, b: long, cards: [{ pin: long }], mail: long };
    const reader = readersOf(compiled.value).input("call");
    expect(reader?.read(sealed).ok).toBe(true);
    expect(reader?.read({ ...sealed, plain: long }).ok).toBe(false);
  });

  const tree: z.ZodType = z.object({ pin, children: z.array(z.lazy(() => tree)) });
  it.each([
    ["a union", z.union([pin, z.int()])],
    ["a record", z.record(z.string(), pin)],
    ["a record's key", z.record(pin, z.int())],
    ["a tuple", z.tuple([pin])],
    ["a catchall", z.object({}).catchall(pin)],
    ["an intersection", z.intersection(z.object({ pin }), z.object({}))],
    ["a default", pin.default("0000")],
    ["a recursive schema", tree],
    ["a number", secret(z.int() as never)],
    ["a field with a dot", z.object({ "a.b": pin })],
  ])("is refused in %s", (_, field) => {
    expect(problemsOf({ input: z.object({ field }) })).toMatch(/^input: field.*secret/);
  });

  it("is refused in a reply and in a title", () => {
    expect(problemsOf({ output: z.object({ pin }) })).toContain("output: secret() is for inputs only");
    expect(problemsOf({ input: z.object({ pin }), title: "Use {pin}" })).toContain("title: {pin} holds a secret");
  });
});

describe("account", () => {
  const register = {
    allow: ["anonymous"],
    input: z.object({ pin, name: z.string() }),
    account: { action: "register", password: "pin", token: "token" },
  } as const;

  it("accepts a registration", () => expect(problemsOf(register)).toBe(""));

  it.each([
    [{ account: { action: "register", password: "name" } }, "must be the path of a secret() field"],
    [{ input: z.object({ pin: pin.optional() }) }, "must not be optional"],
    [{ account: { action: "disable", user: "{name}" } }, "would let anybody disable"],
    [{ account: { action: "delete", user: "{name}" }, allow: ["user"] }, "every user could delete any account"],
    [{ account: { action: "delete" }, allow: [] }, "unless account.user names"],
    [{ account: { action: "enable", user: "{id}" }, allow: [] }, 'there is no field "id"'],
    [{ allow: [] }, 'allow: must be ["anonymous"]'],
    [{ output: z.object({ token: z.string() }) }, "leave it out of the output schema"],
    [{ account: { action: "register", password: "pin", token: "user.token" } }, "an object that every reply has"],
    [{ account: { action: "login", user: "{name}", password: "pin", token: "t", refusal: "no" } }, "readOnly: must be"],
  ] as const)("names what is wrong (%#)", (change, message) => {
    expect(problemsOf({ ...register, ...change })).toContain(message);
  });
});
