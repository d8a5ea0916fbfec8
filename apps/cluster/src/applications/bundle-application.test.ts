import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { createHasher } from "../runtime/hasher.ts";
import { bundleApplication } from "./bundle-application.ts";
import { BUNDLE_FILES, loadApplication, SERVED_FILES } from "./load-application.ts";
import { serveContract } from "./served-contract.ts";

const BANK = fileURLToPath(new URL("../../../../examples/bank", import.meta.url));
let scratch: string;
let out: string;

beforeAll(() => {
  scratch = mkdtempSync(join(tmpdir(), "redoubt-bundle-"));
  out = join(scratch, "applications");
});
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

const CONTRACT = `
import { defineContract } from "@redoubt/application";
import { z } from "zod";
export default defineContract({
  name: "counters", title: "Counters", version: 1,
  objects: { counter: { key: "{name}", schema: z.strictObject({ value: z.int() }) } },
  operations: {
    count: {
      title: "Count {name}", input: z.strictObject({ name: z.string(), by: z.int() }), output: z.strictObject({ value: z.int() }),
      access: [{ object: "counter/{name}", mode: "write" }],
    },
  },
});`;
const EXECUTION = `export default { async count(transaction, { name, by }) {
  const { value } = await transaction.get("counter/" + name);
  transaction.set("counter/" + name, { value: value + by });
  return { value: value + by };
} };`;
const ACCEPTANCE = `
import { conserves } from "@redoubt/application";
export default { count: { accept: conserves("counter", ({ value }) => value, ({ input }) => input.by) } };`;

let applications = 0;
function application(files: {
  contract?: string;
  execution?: string;
  acceptance?: string;
  helpers?: Record<string, string>;
}): string {
  const folder = join(scratch, `application-${++applications}`);
  mkdirSync(folder);
  writeFileSync(join(folder, "contract.ts"), files.contract ?? CONTRACT);
  writeFileSync(join(folder, "execution.ts"), files.execution ?? EXECUTION);
  writeFileSync(join(folder, "acceptance.ts"), files.acceptance ?? ACCEPTANCE);
  for (const [name, text] of Object.entries(files.helpers ?? {})) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

async function problemsOf(files: Parameters<typeof application>[0]): Promise<string> {
  const outcome = await bundleApplication(application(files), out);
  expect(outcome.ok).toBe(false);
  return outcome.ok ? "" : outcome.error.map(({ where, field, message }) => `${where}|${field}|${message}`).join("\n");
}

describe("the bank's bundle", () => {
  test("holds the application and its sources, and loads by its hash", async () => {
    const bundled = await bundleApplication(BANK, out);
    if (!bundled.ok) throw new Error(JSON.stringify(bundled.error));
    const loaded = loadApplication(bundled.value.directory);
    expect(loaded.hash).toBe(bundled.value.hash);
    expect(readdirSync(loaded.directory).sort()).toEqual([...BUNDLE_FILES, "manifest.json"].sort());
    const { files } = JSON.parse(readFileSync(join(loaded.directory, "sources.json"), "utf8"));
    for (const name of ["contract.ts", "acceptance.ts", "execution.ts"])
      expect(files[name]).toBe(readFileSync(join(BANK, name), "utf8"));
    expect(Object.keys(loaded.contract.operations)).toEqual([
      ...["balance", "deposit", "transfer", "write-check", "amalgamate", "statement", "import-statement"],
    ]);
    expect(loaded.contract.genesis).toHaveLength(1000);
    const again = await bundleApplication(BANK, out);
    expect(again.ok && again.value.hash).toBe(loaded.hash);
  });

  test("has zod's translated messages only if the application uses them", async () => {
    const hasGerman = async (execution: string) => {
      const bundled = await bundleApplication(application({ execution }), out);
      if (!bundled.ok) throw new Error(JSON.stringify(bundled.error));
      return readFileSync(join(bundled.value.directory, "execution.mjs"), "utf8").includes("locales/de.js");
    };
    expect(await hasGerman(`import { z } from "zod"; z.string().parse(""); ${EXECUTION}`)).toBe(false);
    expect(await hasGerman(`import { z } from "zod"; z.config(z.locales.de()); ${EXECUTION}`)).toBe(true);
  }, 30_000);

  test("does not load when a file was changed", async () => {
    const bundled = await bundleApplication(application({}), out);
    if (!bundled.ok) throw new Error(JSON.stringify(bundled.error));
    const { directory } = bundled.value;
    for (const name of BUNDLE_FILES) {
      const path = join(directory, name);
      const before = readFileSync(path);
      writeFileSync(path, `${before} `);
      expect(() => loadApplication(directory)).toThrow(name);
      writeFileSync(path, before);
    }
    expect(loadApplication(directory).hash).toBe(bundled.value.hash);
  });

  test("is the same wherever the folder and the reader are", async () => {
    const folder = application({});
    const link = join(scratch, "another-name");
    symlinkSync(folder, link);
    const [first, second] = await Promise.all([
      bundleApplication(folder, out),
      bundleApplication(link, join(scratch, "other")),
    ]);
    expect(first.ok && second.ok && first.value.hash === second.value.hash).toBe(true);
  });
});

test("the stored sources are the files in use, give the same bundle again, and show a changed package", async () => {
  const sourcesWith = async (padding: number) => {
    const helpers = {
      "lib/step.ts": "export const STEP = 1;",
      "seed.ts": "export const password = 'unused';",
      "node_modules/pad/index.js": `globalThis.padding = ${padding};`,
    };
    const execution = `import "pad"; export { STEP } from "./lib/step.ts";${EXECUTION}`;
    const bundled = await bundleApplication(application({ execution, helpers }), out);
    if (!bundled.ok) throw new Error(JSON.stringify(bundled.error));
    const sources = JSON.parse(readFileSync(join(bundled.value.directory, "sources.json"), "utf8"));
    return { ...sources, hash: bundled.value.hash };
  };
  const [first, second] = [await sourcesWith(1), await sourcesWith(2)];
  expect(Object.keys(first.files)).toEqual(["acceptance.ts", "contract.ts", "execution.ts", "lib/step.ts"]);
  expect(second.files).toEqual(first.files);
  expect(second.imported).not.toBe(first.imported);
  const helpers = { ...first.files, "node_modules/pad/index.js": "globalThis.padding = 1;" };
  expect(await bundleApplication(application({ helpers }), out)).toMatchObject({ value: { hash: first.hash } });
});

test("an application whose patterns have flags and needless escapes is bundled, and a regulator can serve it", async () => {
  const contract = CONTRACT.replace("name: z.string()", "name: z.string().regex(/^[a-z]\\-\\d$/i)");
  const bundled = await bundleApplication(application({ contract }), out);
  if (!bundled.ok) throw new Error(JSON.stringify(bundled.error));
  const { validateValue } = serveContract(loadApplication(bundled.value.directory), createHasher());
  expect(validateValue("count", { name: "A-1", by: 1 })).toEqual([]);
  expect(validateValue("count", { name: "A1", by: 1 })).toMatchObject([{ field: "/name" }]);
});

test("an application and its acceptance test may import our packages by their installed names", async () => {
  const [contract, acceptance] = [CONTRACT, ACCEPTANCE].map((text) =>
    text.replace("@redoubt/application", "redoubt/application"),
  );
  const execution = `import { Refusal } from "redoubt/application"; import { createClient } from "redoubt/client";
    export { createClient, Refusal };${EXECUTION}`;
  const bundled = await bundleApplication(application({ contract, execution, acceptance }), out);
  expect(bundled.ok ? bundled.value.contract.name : bundled.error).toBe("counters");
});

describe("a helper file of trusted code", () => {
  const acceptance = `import { step } from "./lib/rules.ts";${ACCEPTANCE.replace("input.by", "step(input.by)")}`;
  const rules = (text: string) => ({ "lib/rules.ts": `${text} export const step = (by) => by * FACTOR;` });

  test("is part of the digests of the contract and the acceptance tests, and so of the version's hash", async () => {
    const bundled = async (factor: number) => {
      const contract = `import { FACTOR } from "./factor.ts";${CONTRACT.replace("by: z.int()", "by: z.int().max(FACTOR)")}`;
      const helpers = {
        ...rules('import { FACTOR } from "../factor.ts";'),
        "factor.ts": `export const FACTOR = ${factor};`,
      };
      const outcome = await bundleApplication(application({ contract, acceptance, helpers }), out);
      if (!outcome.ok) throw new Error(JSON.stringify(outcome.error));
      return JSON.parse(readFileSync(join(outcome.value.directory, "manifest.json"), "utf8"));
    };
    const [first, second] = [await bundled(1), await bundled(2)];
    expect(BUNDLE_FILES.filter((name) => first.files[name] !== second.files[name]).sort()).toEqual([
      "acceptance.mjs",
      "contract.json",
      "sources.json",
    ]);
    expect(first.hash).not.toBe(second.hash);
  }, 30_000);

  test.each([
    ["../execution.ts", "cannot import the handlers"],
    ["../execution.js", "cannot import the handlers"],
    ["../../outside.ts", "may import only"],
    ["../node_modules/pad/index.js", "may import only"],
    ["node:fs", "may import only"],
    ["pad", "may import only"],
  ])("cannot import %s", async (path, rule) => {
    const helpers = { ...rules(`import "${path}";`), "../outside.ts": "", "node_modules/pad/index.js": "" };
    expect(await problemsOf({ acceptance, helpers })).toContain(
      `lib/rules.ts|import|imports "${path}"; acceptance.ts imports this file, and trusted code ${rule}`,
    );
  });

  test("cannot import files by a computed name", async () => {
    const helpers = rules('globalThis.load = (name) => import("../" + name + ".ts");');
    expect(await problemsOf({ acceptance, helpers })).toContain("lib/rules.ts|import|");
  });

  test.each(["../outside.ts", "execution.ts"])("cannot be a link to %s", async (target) => {
    const folder = application({ acceptance: `import "./link.ts";${ACCEPTANCE}`, helpers: { "../outside.ts": "" } });
    symlinkSync(target, join(folder, "link.ts"));
    expect(await bundleApplication(folder, out)).toMatchObject({
      error: [{ where: "acceptance.ts", field: "import" }],
    });
  });
});

describe("a contract that imports execution.ts", () => {
  const helpers = {
    "names.ts": 'export { MAX, default as handlers } from "./execution.ts";',
    "node_modules/pad/index.js": 'require("node:os"); globalThis.padding = 100; exports.width = 5;',
  };
  const files = (max: string) => ({
    helpers,
    execution: `import "pad"; export const MAX = 7;${EXECUTION}`,
    contract: `import { MAX, handlers } from "./names.ts";${CONTRACT.replace("by: z.int()", `by: z.int().max(${max})`)}`,
    acceptance: `import contract from "./contract.ts"; export const { name } = contract;${ACCEPTANCE}`,
  });

  async function deployed(sources: Parameters<typeof application>[0]) {
    const stderr = vi.spyOn(process.stderr, "write").mockReturnValue(true);
    onTestFinished(() => stderr.mockRestore());
    const outcome = await bundleApplication(application(sources), out);
    if (!outcome.ok) throw new Error(JSON.stringify(outcome.error));
    const read = (name: string) => readFileSync(join(outcome.value.directory, name), "utf8");
    for (const untrusted of ["globalThis.padding = 100", "value + by"])
      expect(SERVED_FILES.filter((name) => read(name).includes(untrusted))).toEqual(["execution.mjs"]);
    return { contract: read("contract.json"), warning: stderr.mock.calls.join() };
  }

  test("deploys with a warning, and the handlers' package reaches neither the contract nor the tests", async () => {
    const { contract, warning } = await deployed(files("globalThis.padding ?? MAX"));
    expect(contract).toMatch(/"maximum":7\b/);
    expect(warning).toMatch(/^warning: contract.ts imports execution.ts.*: MAX\. Move.*\n$/);
  });

  test.each([
    ["a handler", files("handlers.count.length + 3"), "cannot import the handlers", "uses the handlers themselves"],
    [
      "a package",
      { ...files("MAX"), execution: `export { width as MAX } from "pad";${EXECUTION}` },
      'imports "pad"',
      'the module "pad"',
    ],
  ])("may use %s only if the tests do not load the contract", async (_, sources, problem, warning) => {
    expect(await problemsOf(sources)).toContain(problem);
    expect(await deployed({ ...sources, acceptance: ACCEPTANCE })).toEqual({
      contract: expect.stringMatching(/"maximum":5\b/),
      warning: expect.stringContaining(warning),
    });
  });
});

describe("an application is refused", () => {
  test("without one of its files", async () => {
    const folder = application({});
    rmSync(join(folder, "acceptance.ts"));
    const outcome = await bundleApplication(folder, out);
    expect(!outcome.ok && outcome.error[0]?.where).toBe("acceptance.ts");
  });

  test("when an operation has no acceptance test", async () => {
    expect(await problemsOf({ acceptance: "export default {};" })).toContain("operation count|accept|");
  });

  test("when an operation has no handler", async () => {
    expect(await problemsOf({ execution: "export default {};" })).toContain("operation count|execution|");
  });

  test("when a refusal has no predicate", async () => {
    const contract = CONTRACT.replace(
      'mode: "write" }],',
      '$& refusals: { full: { status: 409, title: "Full", detail: "" } },',
    );
    expect(await problemsOf({ contract })).toContain('operation count|refusals|refusal "full"');
  });

  test.each([
    ["does not parse", "counter/{name", "a { without a }"],
    ["names no field of the input", "counter/{nmae}", 'no field "nmae"'],
    ["names no object type", "conuter/{name}", "does not name an object type"],
    ["has another key", "counter/{name}/{by}", "must have the key {name}"],
  ])("when an access template %s, naming operation and field", async (_, template, message) => {
    const problems = await problemsOf({ contract: CONTRACT.replace("counter/{name}", template) });
    expect(problems).toContain("operation count|access|");
    expect(problems).toContain(message);
  });

  test("when a schema cannot be JSON Schema, naming operation and field", async () => {
    const contract = CONTRACT.replace("by: z.int()", "by: z.date()");
    expect(await problemsOf({ contract })).toContain("operation count|input|");
  });

  test("when a schema has a rule that no server evaluates, naming the field and what to write instead", async () => {
    const contract = CONTRACT.replace("by: z.int()", "by: z.int().refine((by) => by < 5)");
    expect(await problemsOf({ contract })).toMatch(/operation count\|input\|by: refine.*acceptance\.ts/);
  });

  test("when a read-only operation writes", async () => {
    const contract = CONTRACT.replace('title: "Count {name}"', 'title: "Count {name}", readOnly: true');
    expect(await problemsOf({ contract })).toContain("read-only");
  });

  test.each(["./execution.ts", "./helper.ts", "node:fs", "left-pad"])(
    "when the acceptance test imports %s",
    async (path) => {
      const files = { acceptance: `import * as other from "${path}"; console.log(other);${ACCEPTANCE}` };
      const problems = await problemsOf(files);
      expect(problems).toContain(path);
    },
  );

  test.each(["node:crypto", "crypto", "left-pad", "@redoubt/client"])(
    "by the rule, whether there is such a module or not, when the acceptance test imports %s",
    async (path) => {
      const acceptance = `import * as other from "${path}"; console.log(other);${ACCEPTANCE}`;
      expect(await problemsOf({ acceptance })).toContain(
        `acceptance.ts|import|imports "${path}"; trusted code may import only redoubt/application, zod and files`,
      );
    },
  );

  test("when the acceptance test has a template that does not parse", async () => {
    const acceptance = ACCEPTANCE.replaceAll("conserves", "onlyChanges").replace(
      /onlyChanges\("counter".*\)/,
      'onlyChanges({ "counter/{": [] })',
    );
    expect(await problemsOf({ acceptance })).toContain("counter/{");
  });

  test("when the contract reads files or starts processes while it is evaluated", async () => {
    const contract = `import { readFileSync } from "node:fs"; readFileSync("/etc/passwd");${CONTRACT}`;
    expect(await problemsOf({ contract, acceptance: ACCEPTANCE })).toContain("Access to this API has been restricted");
  });
});

test("an upgrade that changes one value of a unique field has that field indexed again", async () => {
  const contract = CONTRACT.replace('key: "{name}",', 'key: "{name}", version: 2, unique: [["value"]],');
  const upgrades = `
const LOST = 4711;
export const upgrades = { counter: { 2: ({ value }) => ({ value: value === LOST ? 0 : value }) } };`;
  const folder = application({ contract, execution: EXECUTION + upgrades, acceptance: ACCEPTANCE + upgrades });
  const outcome = await bundleApplication(folder, out);
  if (!outcome.ok) throw new Error(JSON.stringify(outcome.error));
  const { objects } = JSON.parse(readFileSync(join(outcome.value.directory, "contract.json"), "utf8"));
  expect(objects.counter.upgradedFields).toEqual({ 2: ["value"] });
});
