import { LIMITS } from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import { z } from "zod";
import type { OperationDefinition } from "../../authoring/define-contract.ts";
import { compileContract } from "./compile-contract.ts";

const compiled = (settings: Partial<OperationDefinition>) =>
  compileContract({
    name: "shop",
    title: "Shop",
    version: 1,
    objects: { account: { key: "{customer}", schema: z.int() } },
    operations: {
      save: {
        title: "Save",
        input: z.strictObject({ id: z.int() }),
        output: z.null(),
        access: [{ object: "account/{id}", mode: "write" }],
        ...settings,
      },
    },
  });

const operationOf = (settings: Partial<OperationDefinition>) => {
  const contract = compiled(settings);
  return contract.ok ? contract.value.operations.save : undefined;
};

describe("onQuarantine", () => {
  test("rejects by default, and holds for an hour or for the configured time", () => {
    expect(operationOf({})).toMatchObject({ onQuarantine: "reject" });
    expect(operationOf({})).not.toHaveProperty("holdMs");
    expect(operationOf({ onQuarantine: "hold" })).toMatchObject({ onQuarantine: "hold", holdMs: LIMITS.defaultHoldMs });
    expect(operationOf({ onQuarantine: "hold", holdMs: 60_000 })).toMatchObject({ holdMs: 60_000 });
  });

  test.each([
    [{ onQuarantine: "keep" as "hold" }, "onQuarantine", 'must be "reject" or "hold"'],
    [{ holdMs: 60_000 }, "holdMs", 'applies only to operations with onQuarantine "hold"'],
    ...[0, -1, 999, 1.5, Number.NaN, LIMITS.holdMsMax + 1].map(
      (holdMs) => [{ onQuarantine: "hold", holdMs }, "holdMs", "must be 1000 to 43200000 milliseconds"] as const,
    ),
  ] as const)("refuses %j, naming the field", (quarantine, field, message) => {
    expect(compiled(quarantine)).toEqual({ ok: false, error: [{ where: "operation save", field, message }] });
  });
});

test("stores a CPU time budget in the contract only when one is given", () => {
  expect(operationOf({ cpuMs: 1_500 })).toMatchObject({ cpuMs: 1_500 });
  expect(operationOf({})).toBeDefined();
  expect(operationOf({})).not.toHaveProperty("cpuMs");
});

test.each([0, 99, 150.5, 960_001, Number.NaN])("a budget of %d milliseconds of CPU time is refused", (cpuMs) => {
  expect(compiled({ cpuMs })).toMatchObject({ ok: false });
});
