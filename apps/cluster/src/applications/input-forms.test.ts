import { compileContract, defineContract, OMITTED_PASSWORD, secret } from "@redoubt/application/internal";
import { canonicalJson } from "@redoubt/shared";
import { expect, test } from "vitest";
import { z } from "zod";
import { createHasher } from "../runtime/hasher.ts";
import { serveContract } from "./served-contract.ts";

const reading = {
  title: "Read",
  readOnly: true,
  output: z.null(),
  access: [{ object: "note/1", mode: "read" }],
} as const;
const code = secret(z.string().min(4).max(8));
const compiled = compileContract(
  defineContract({
    name: "forms",
    title: "Forms",
    version: 1,
    objects: { note: { key: "{id}", schema: z.string() } },
    operations: {
      note: {
        ...reading,
        input: z.object({
          email: z.string().trim().toLowerCase(),
          amount: z.coerce.number().default(0),
          tags: z.array(z.string().normalize("NFKC")).optional(),
        }),
      },
      redeem: { ...reading, input: z.strictObject({ name: z.string(), code, others: z.array(code) }) },
    },
  }),
);
if (!compiled.ok) throw new Error(JSON.stringify(compiled.error));
const { regulated } = serveContract({ contract: compiled.value, hash: "" }, createHasher());

test.each([
  [{ email: " Ada@Example.org " }, { amount: 0, email: "ada@example.org" }],
  [
    { email: "a", amount: "7", tags: ["＜b"], unknown: 1 },
    { amount: 7, email: "a", tags: ["<b"] },
  ],
  [{ email: 5 }, { email: 5 }],
])("%j is screened as %j", (sent, seen) => {
  expect(regulated.normaliseInput?.("note", canonicalJson(sent))).toBe(canonicalJson(seen));
});

test("dummies replace every secret, keep equal ones equal, and are valid for a dry run", () => {
  const [one, other] = ["a".repeat(64), "b".repeat(64)];
  const sealed = canonicalJson({ name: "ada", code: one, others: [other, one, OMITTED_PASSWORD] });
  const text = regulated.withDummySecrets?.("redeem", sealed) ?? "";
  const { name, code: dummy, others } = JSON.parse(text);
  expect([name, dummy]).toEqual(["ada", expect.stringMatching(/^[0-9a-f]{64}$/)]);
  expect(others).toEqual([expect.not.stringContaining(dummy), dummy, OMITTED_PASSWORD]);
  for (const digest of [one, other]) expect(text).not.toContain(digest);
  expect(regulated.validate("redeem", text)).toEqual([]);
  expect(regulated.withDummySecrets?.("redeem", text)).toBe(text);
});
