import { describe, expect, it } from "vitest";
import { z } from "zod";
import type { ContractDefinition } from "../../authoring/define-contract.ts";
import { compileContract } from "./compile-contract.ts";

const operation = { title: "Do", input: z.object({ n: z.int() }), output: z.object({}), access: [] };
const compile = (effects: unknown, extra: object = {}) =>
  compileContract({
    name: "shop",
    title: "Shop",
    version: 1,
    objects: {},
    operations: { order: { ...operation, ...extra }, show: { ...operation, readOnly: true } },
    effects,
  } as ContractDefinition);

describe("effects in a contract", () => {
  it("adds nothing to a contract without effects", () => {
    expect(JSON.stringify(compile(undefined))).not.toMatch(/effects|outbox/);
  });

  it("takes the input of a scheduled operation as its payload", () => {
    const compiled = compile({ later: { kind: "operation", operation: "order" } }, { effects: { later: { max: 2 } } });
    if (!compiled.ok) throw new Error(JSON.stringify(compiled.error));
    expect(compiled.value.effects?.later?.payload).toEqual(compiled.value.operations.order?.input);
    expect(compiled.value.operations.order?.effects).toEqual({ later: { max: 2 } });
  });

  const mail = { receipt: { kind: "mail" } };
  it.each([
    [{ hook: { kind: "webhok" } }, {}, 'effect hook kind: "webhok" is unknown: did you mean "webhook"?'],
    [{ hook: { kind: "webhook" } }, {}, "effect hook payload: is missing"],
    [{ note: { kind: "mail", payload: z.string() } }, {}, 'payload: is only for effects of kind "webhook"'],
    [{ later: { kind: "operation", operation: "ordre" } }, {}, 'did you mean "order"?'],
    [{ later: { kind: "operation", operation: "show" } }, {}, '"show" is read-only'],
    [mail, { effects: { reciept: { max: 1 } } }, 'operation order effects: "reciept" is not an effect'],
    [undefined, { effects: { receipt: { max: 1 } } }, '"receipt" is not an effect'],
    [mail, { effects: { receipt: { max: 0 } } }, "receipt.max: must be a positive integer"],
    [mail, { effects: { receipt: { max: 65 } } }, "at most 64"],
    [mail, { readOnly: true, effects: { receipt: { max: 1 } } }, "a read-only operation cannot emit effects"],
  ])("names what is wrong (%#)", (effects, extra, expected) => {
    const compiled = compile(effects, extra);
    const problems = compiled.ok ? [] : compiled.error;
    expect(problems.map(({ where, field, message }) => `${where} ${field}: ${message}`).join()).toContain(expected);
  });
});
