import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { runInNewContext } from "node:vm";
import { stop, transform } from "esbuild";
import { afterAll, expect, onTestFinished, test } from "vitest";
import * as zod from "zod";
import { separateContract } from "./separate-contract.ts";

afterAll(stop);

const HANDLERS = `import { defineExecution } from "redoubt/application";
  import untrusted from "untrusted"; import "untrusted/setup";
  untrusted.connect();
  const count = () => untrusted(MAX), more = { "count-twice": untrusted.wrap(async () => MAX) };
  export default defineExecution({ count, ...more });`;

async function separated(shared: string, contract = 'export { MAX as default } from "./execution.ts";') {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), "redoubt-contract-")));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const files = {
    "contract.ts": contract,
    "execution.ts": `${shared};${HANDLERS}`,
    "lib/limits.ts": 'import "untrusted"; export const MAX = 7; console.log("untrusted");',
    "names.ts": 'export * from "./execution.ts";',
  };
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return separateContract(folder);
}

const SEVEN = "export const MAX = 7";
const using = (value: string): string => `import handlers, * as all from "./execution.ts"; export default ${value};`;

test.each<[string, unknown, string?]>([
  [`${SEVEN}, other = untrusted(MAX)`, 7],
  ["const next = (count: number) => count + 1; export const MAX = next(6)", 7],
  ["enum Limit { Max = 7 } export const { Max: MAX } = Limit", 7],
  ['export * from "./lib/limits.ts"', 7],
  ["export let MAX = 1; if (MAX) MAX = 7", 7],
  ["export const MAX = []; const alias = MAX; [7].forEach((each) => alias.push(each))", [7]],
  ["export const MAX = {}; function add(name) { MAX[name] = 7 } const added = add('a')", { a: 7 }],
  ['import { z } from "zod"; export const MAX = z.int().max(7); untrusted(MAX)', 7, using("all.MAX.maxValue")],
  ['import own from "./contract.ts"; export const MAX = 7, name = () => own', 7],
  [SEVEN, 7, 'export { MAX as default } from "./names.ts";'],
  [SEVEN, 7, 'import "./execution.ts"; globalThis.own = 7; export default globalThis.own;'],
  [SEVEN, ["count", "count-twice", true], using('[...Object.keys(handlers), "count" in handlers]')],
])("from `%s` the contract gets %j, and no handler or package", async (shared, value, contract) => {
  const { code, hasHandlers } = await separated(shared, contract);
  expect(code).not.toContain("untrusted");
  expect(hasHandlers).toBe(false);
  const script = `${(await transform(code, { format: "cjs" })).code}; module.exports.default`;
  expect(runInNewContext(script, { module: {}, require: () => zod })).toEqual(value);
});

test.each([
  using("handlers.count"),
  using("all.count"),
  using("Object.values(all)"),
  'export default await import("./execution.ts");',
])("`%s` needs handlers", async (contract) => {
  expect(await separated(`${SEVEN}; export { count }`, contract)).toMatchObject({ hasHandlers: true });
});

test("the warning names a package that a shared value needs", async () => {
  const { warning } = await separated('import ms from "ms"; export const MAX = ms("7s")');
  expect(warning).toContain('trusted like the contract: the module "ms", MAX.');
});
