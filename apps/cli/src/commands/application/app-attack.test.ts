import { cpSync, mkdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Command } from "commander";
import { expect, onTestFinished, test, vi } from "vitest";
import { testFolder } from "../../../../../tooling/test/test-folder.test-support.ts";
import { registerAppAttack } from "./app-attack.ts";

const inRepository = (path: string): string => fileURLToPath(new URL(`../../../../../${path}`, import.meta.url));
const LIMIT = { timeout: 480_000 };

async function attack(
  folder: string,
  ...flags: string[]
): Promise<{ readonly output: string; readonly failure: string | undefined }> {
  let output = "";
  for (const stream of [process.stdout, process.stderr]) {
    const spy = vi.spyOn(stream, "write").mockImplementation((text) => {
      output += text;
      return true;
    });
    onTestFinished(() => spy.mockRestore());
  }
  const app = new Command();
  registerAppAttack(app);
  const failure = await app.parseAsync(["attack", folder, "--cases", "12", ...flags], { from: "user" }).then(
    () => undefined,
    (error: Error) => error.message,
  );
  return { output, failure };
}

// The bank, Conduit and billing have attack tests of their own.
test.each(["examples/accounts", "examples/booking", "apps/cli/starter"])("%s passes", LIMIT, async (path) => {
  const { output, failure } = await attack(inRepository(path));
  expect(failure).toBeUndefined();
  expect(output).toMatch(/^(\d+) of \1 operations exercised$/m);
});

test("the vulnerable shop fails, and passes with its corrected handlers", LIMIT, async () => {
  const folder = join(testFolder(), "shop");
  cpSync(inRepository("examples/vulnerable-shop"), folder, { recursive: true });
  expect((await attack(folder, "--no-mutants")).failure).toMatch(
    /^view-order: its own result fails .*caller-owns-order/m,
  );
  const corrected = join(testFolder(), "corrected");
  cpSync(folder, corrected, { recursive: true });
  renameSync(join(corrected, "corrected.ts"), join(corrected, "execution.ts"));
  expect((await attack(corrected)).failure).toBeUndefined();
});

const WITHOUT_POLICIES = `import acceptance from "./original.ts";
const { $policies, ...rest } = acceptance;
export default rest;`;

test.each([
  [
    "conduit",
    /original\.ts:\d+ true instead of data\.post\.author === user.*\n.*-article: user:\S+ changes what belongs to user:/,
  ],
  [
    "billing",
    /original\.ts:\d+ false instead of caller\?\.tenant .*\n.*: user:\S+ (changes|reads) what belongs to user:/,
  ],
])("%s fails without its policies", LIMIT, async (example, breach) => {
  const folder = join(testFolder(), example);
  cpSync(inRepository(`examples/${example}`), folder, {
    recursive: true,
    filter: (path) => !path.endsWith("node_modules"),
  });
  renameSync(join(folder, "acceptance.ts"), join(folder, "original.ts"));
  writeFileSync(join(folder, "acceptance.ts"), WITHOUT_POLICIES);
  const { output, failure } = await attack(folder);
  expect(failure).toMatch(/^\d+ mistakes would give access to others' data, and no second check stops them$/m);
  expect(output).toMatch(breach);
});

const NOTES = `import { defineContract } from "@redoubt/application";
import { z } from "zod";
const note = z.strictObject({ stars: z.int().min(0).max(3) });
export default defineContract({
  name: "notes", title: "Notes", version: 1, objects: { note: { key: "{id}", schema: note, linked: true } },
  operations: { add: { title: "Add", derived: DERIVED, input: note, output: z.int(), access: [{ object: "note/{$new}", mode: "create" }] } },
});`;
const STORED = '({ input, newId }) => ({ ["note/" + newId()]: input })';
const adding = (reply = "() => 0"): string => `add: { change: ${STORED}, reply: ${reply} }`;
const limited = (mode: string): string =>
  `${adding()}, $policies: { note: { mode: "${mode}", create: ({ value }) => value.stars < 2 } }`;

test.each<[string, string, RegExp | undefined]>([
  ["nothing", adding(), undefined],
  ["a request that a policy stops", limited("enforce"), /^add: its own code lets in .*note\.create.*"stars":[23]/m],
  ["one that a policy only reports", limited("report"), /^add: its own code lets in .*note\.create/m],
  ["an error", adding("({ input }) => (input.stars > 1 ? input.no.such : 0)"), /^add: it throws an error/m],
  ["an invalid reply", adding("({ input }) => (input.stars > 1 ? 0.5 : 0)"), /^add: its own result fails .*reply/m],
  ["an unchecked reply", `add: { accept: resultsIn(${STORED}) }`, /^wrong replies are accepted in add$/m],
])("the command fails for %s", LIMIT, async (_, tests, expected) => {
  const folder = join(testFolder(), "notes");
  const isDerived = tests.includes("change:");
  const handler = 'add: async (t, input, { newId }) => (await t.create("note/" + newId(), input), 0)';
  mkdirSync(folder);
  writeFileSync(join(folder, "contract.ts"), NOTES.replace("DERIVED", String(isDerived)));
  writeFileSync(join(folder, "execution.ts"), `export default { ${isDerived ? "" : handler} };`);
  const imports = 'import { resultsIn } from "@redoubt/application";';
  writeFileSync(join(folder, "acceptance.ts"), `${imports}\nexport default { ${tests} };`);
  expect((await attack(folder)).failure).toEqual(expected && expect.stringMatching(expected));
});
