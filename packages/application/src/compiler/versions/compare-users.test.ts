import { SESSION_OPERATION } from "@redoubt/shared";
import { expect, test } from "vitest";
import { z } from "zod";
import type { OperationDefinition } from "../../authoring/define-contract.ts";
import { compileContract } from "../definition/compile-contract.ts";
import { withEarlierLogouts } from "./compare-users.ts";

function contractWith(more: Partial<OperationDefinition>) {
  const leave = { title: "Leave", allow: ["user"], input: z.object({}), output: z.object({}), access: [], ...more };
  const objects = { note: { key: "{id}", schema: z.string() } };
  const compiled = compileContract({
    name: "app",
    title: "App",
    version: 1,
    users: {},
    objects,
    operations: { leave: { ...leave, readOnly: true } },
  });
  return compiled.ok ? compiled.value : expect.fail(JSON.stringify(compiled));
}

test("a version without a logout goes on checking the tokens that were logged out under another", () => {
  const [plain, withLogout] = [contractWith({}), contractWith({ account: { action: "logout" } })];
  expect(withEarlierLogouts([plain], plain)).toBe(plain);
  const { objects, operations } = withEarlierLogouts([withLogout, plain], plain);
  expect(objects).toHaveProperty("$revoked");
  expect(operations[SESSION_OPERATION]?.access.map(({ object }) => object)).toContain("$revoked/{$user}");
});
