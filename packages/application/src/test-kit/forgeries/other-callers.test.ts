import { expect, it } from "vitest";
import { z } from "zod";
import { defineAcceptance } from "../../authoring/define-acceptance.ts";
import { defineContract } from "../../authoring/define-contract.ts";
import { attack } from "../attack/attack.ts";
import type { Scenarios } from "../cases/scenarios.ts";

const tenant = z.enum(["acme", "other"]);
const contract = defineContract({
  name: "invoices",
  title: "Invoices",
  version: 1,
  derived: true,
  users: {},
  objects: {
    member: { key: "{tenant}/{user}", schema: z.boolean() },
    invoice: { key: "{id}", schema: z.strictObject({ tenant }) },
  },
  operations: {
    show: {
      title: "Show {id}",
      allow: ["user"],
      readOnly: true,
      input: z.object({ tenant, id: z.int().min(1).max(1_000_000) }),
      output: z.null(),
      access: [
        { object: "member/{tenant}/{$user}", mode: "read", as: "me" },
        { object: "invoice/{id}", mode: "read", as: "invoice" },
      ],
      refusals: { unknown: { status: 404, title: "Unknown", detail: "There is no such invoice." } },
    },
  },
  genesis: [
    { object: "member/acme/ada", value: true },
    { object: "member/other/eve", value: true },
    { object: "invoice/1", value: { tenant: "acme" } },
    { object: "invoice/2", value: { tenant: "other" } },
  ],
});

const scenarios = {
  async "each reads an invoice"(run) {
    await run("show", { tenant: "acme", id: 1 }, { user: "ada" });
    await run("show", { tenant: "other", id: 2 }, { user: "eve" });
  },
} satisfies Scenarios<typeof contract>;

async function waysIn(checks: { readonly member: boolean; readonly tenant: boolean }): Promise<string[]> {
  const acceptance = defineAcceptance<typeof contract>({
    show: {
      refusals: {
        unknown: ({ input, data: { me, invoice } }) =>
          !invoice || (checks.member && me === null) || (checks.tenant && invoice.tenant !== input.tenant),
      },
      reply: () => null,
    },
  });
  const { otherCallers } = await attack({ contract, execution: {}, acceptance }, { cases: 8, scenarios });
  return otherCallers.map(({ operation, how }) => `${operation} ${how}`);
}

it("lists nothing for an operation that keeps tenants apart", async () => {
  expect(await waysIn({ member: true, tenant: true })).toEqual([]);
});

it("lists an operation that does not check membership", async () => {
  expect(await waysIn({ member: false, tenant: true })).toEqual(
    expect.arrayContaining(["show as an unknown user", "show as another user"]),
  );
});

it("lists an operation that does not check whose object it is", async () => {
  expect(await waysIn({ member: true, tenant: false })).toContain("show as another user with their own tenant");
});
