/** Operations that generated requests never carry out, and the author's scenarios that do. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { attackFolder } from "../attack/folder.ts";

const TOKEN = "5e".repeat(16);

/** Its test checks only the token, so any written value passes. */
const FILES = {
  "contract.ts": `
    import { defineContract } from "redoubt/application";
    import { z } from "zod";
    const token = z.string().regex(/^[0-9a-f]{32}$/);
    export default defineContract({
      name: "counters", title: "Counters", version: 1,
      objects: { user: { key: "{name}", schema: z.strictObject({ token, count: z.int() }) } },
      operations: { bump: {
        title: "Bump", input: z.strictObject({ name: z.string().regex(/^[a-z]{1,9}$/), token }), output: z.int(),
        access: [{ object: "user/{name}", mode: "write" }],
        refusals: { denied: { status: 422, title: "Denied", detail: "The token is wrong." } },
      } },
      genesis: [{ object: "user/ada", value: { token: "${TOKEN}", count: 0 } }],
    });`,
  "execution.ts": `
    export default { async bump(transaction, { name, token }, context) {
      const user = await transaction.get("user/" + name);
      if (user?.token !== token) return context.refuse("denied");
      transaction.set("user/" + name, { token, count: user.count + 1 });
      return user.count + 1;
    } };`,
  "acceptance.ts": `
    import { must } from "redoubt/application";
    const isKnown = ({ before, input }) => before.get("user/" + input.name)?.token === input.token;
    export default { bump: { accept: must("known", isKnown), refusals: { denied: (view) => !isKnown(view) } } };`,
};

function attackWith(scenarios?: string): ReturnType<typeof attackFolder> {
  const folder = mkdtempSync(join(tmpdir(), "redoubt-scenarios-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(folder, name), text);
  if (scenarios !== undefined) writeFileSync(join(folder, "scenarios.ts"), `export default ${scenarios};`);
  return attackFolder(folder, { cases: 8, mutants: false });
}

const LIMIT = { timeout: 60_000 };

test("an operation that is always refused is reported, although every forgery was caught", LIMIT, async () => {
  const report = await attackWith();
  expect(report.stateChanging.caught).toBe(report.stateChanging.tried);
  expect(report.neverSucceeded).toEqual(["bump"]);
  expect(report.operations).toMatchObject([{ succeeded: 0, refusals: { denied: 8 } }]);
});

test("a scenario reaches it, and the weak test is found", LIMIT, async () => {
  const report = await attackWith(`{ bumping: (run) => run("bump", { name: "ada", token: "${TOKEN}" }) }`);
  expect(report.neverSucceeded).toEqual([]);
  expect(report.operations[0]?.succeeded).toBeGreaterThan(1);
  expect(report.survivors).toContainEqual(expect.objectContaining({ harm: "state", what: "user.count + 1" }));
});

test.each([
  [`{ typo: (run) => run("bump", { name: "ada" }) }`, /^scenario "typo": request 1 \(bump\) is invalid: \/token/],
  [`{ typo: (run) => run("bumb", {}) }`, /request 1 \(bumb\) is invalid: the contract has no such operation/],
  ["[1]", /^scenarios\.ts: the default export must be/],
])("an invalid scenario aborts the attack and reports where: %s", LIMIT, async (scenarios, message) => {
  await expect(attackWith(scenarios)).rejects.toThrow(message);
});
