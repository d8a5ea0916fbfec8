import { appendFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { afterEach, beforeEach, expect, test } from "vitest";
import { useScratch } from "../adapters/testing/scratch.test-support.ts";
import { keepCode, loadBundle, mapStacks } from "./load-bundle.ts";

const scratch = useScratch();
let file: string;
const prepareStackTrace = Error.prepareStackTrace;

beforeEach(async () => {
  file = join(scratch.path, "program.cjs");
  const source = join(scratch.path, "program.ts");
  writeFileSync(
    source,
    `export const name: string = "Grüße";

export function fail(): never {
  throw new Error("here");
}
export const later = () => import("node:os");
export const formula = /^[＝]/;
`,
  );
  await build({
    entryPoints: [source],
    outfile: file,
    format: "cjs",
    platform: "node",
    sourcemap: "external",
    supported: { "dynamic-import": false },
    banner: { js: "(function (exports, require, module, __filename, __dirname) {" },
    footer: { js: "})" },
    logLevel: "silent",
  });
});
afterEach(() => {
  Error.prepareStackTrace = prepareStackTrace;
});

interface Program {
  readonly name: string;
  readonly formula: RegExp;
  readonly fail: () => never;
  readonly later: () => Promise<object>;
}

test("a program behaves the same with a code cache, without one, and with a stale one", async () => {
  const plain = loadBundle(file);
  expect(plain.isFromCache).toBe(false);
  keepCode(file);
  const cached = loadBundle(file);
  expect(cached.isFromCache).toBe(true);
  // Change the source, because V8 would otherwise reuse what it compiled in this process.
  appendFileSync(file, "\n// another version");
  const refused = loadBundle(file);
  expect(refused.isFromCache).toBe(false);
  for (const { exports } of [plain, cached, refused]) {
    const { name, later, formula } = exports as Program;
    expect(name).toBe("Grüße");
    expect(["＝1", "¼ inch"].filter((text) => formula.test(text))).toEqual(["＝1"]);
    expect(await later()).toHaveProperty("hostname");
  }
});

test("a stack trace shows source positions, and an error without a source map is still reported", () => {
  mapStacks(file);
  const { fail } = loadBundle(file).exports as Program;
  const caught = (): Error => {
    try {
      return fail();
    } catch (error) {
      return error as Error;
    }
  };
  expect(caught().stack).toMatch(/^Error: here\n {4}at fail \(.*program\.ts:4:9\)\n/);
  writeFileSync(`${file}.map`, "no map");
  mapStacks(file);
  expect(caught().stack).toMatch(/^Error: here\n {4}at fail \(.*program\.cjs:\d+:\d+\)\n/);
});
