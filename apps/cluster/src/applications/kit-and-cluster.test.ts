/**
 * The test kit and a cluster must accept and refuse the same things with the same check. The same generated
 * applications and requests run once in the kit, and once through the bundle as the regulator, execution server and
 * replica use it.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { ContractJson } from "@redoubt/application/internal";
import { type ApplicationFiles, arbitraryOf, TestKit } from "@redoubt/application/test";
import * as fc from "fast-check";
import { afterAll, expect, test } from "vitest";
import { bundleApplication } from "./bundle-application.ts";
import { bundleEntry } from "./bundle-entry.ts";
import { type GeneratedApplication, generatedApplication } from "./generated-application.test-support.ts";
import type { LoadedApplication } from "./load-application.ts";
import { ServedBundle } from "./served-bundle.test-support.ts";

const SEEDS = [1, 2];
const OPERATIONS = 18;
const VALUES_GENERATED = 3;
const FIRST = "first/one";
const scratch = mkdtempSync(join(tmpdir(), "redoubt-generated-"));
const closing: (() => Promise<void>)[] = [];
afterAll(async () => {
  for (const close of closing) await close();
  rmSync(scratch, { recursive: true, force: true });
});

/** How one request ended: `pass`, the failed check, or what the handler threw. */
type End = string;

/** The application's own files as one module, as its developer's unit tests import them. */
async function filesOf(folder: string): Promise<ApplicationFiles> {
  const contents = ["contract", "execution", "acceptance"]
    .map((name) => `export { default as ${name} } from "./${name}.ts";`)
    .join("\n");
  const code = await bundleEntry({ folder, entry: "all.ts", contents, rules: "any" });
  if (!code.ok) throw new Error(JSON.stringify(code.error));
  writeFileSync(join(folder, "all.mjs"), code.value);
  return (await import(pathToFileURL(join(folder, "all.mjs")).href)) as ApplicationFiles;
}

/** Runs on the initial state, like the cluster's side. */
async function inKit(kit: TestKit, operation: string, input: unknown): Promise<End> {
  for (const object of kit.objects()) if (object !== FIRST) kit.put(object, null);
  try {
    const { outcome } = await kit.run(operation, input, { principal: "alice", now: 1_000 });
    return outcome.pass ? "pass" : `${outcome.check}: ${outcome.detail}`;
  } catch (error) {
    return `thrown: ${error instanceof Error ? error.message : String(error)}`;
  }
}

/** The cluster's processes that handle a request, in order, on the initial state. */
function clusterOf(application: LoadedApplication) {
  const served = new ServedBundle(application);
  closing.push(() => served.close());
  return async (operation: string, input: unknown): Promise<End> => {
    const { end, detail } = await served.attempt(operation, input);
    return end === "pass" ? end : `${end}: ${detail}`;
  };
}

/** Inputs that the schemas allow, and near misses. */
async function inputsOf(
  contract: ContractJson,
  { name, values }: GeneratedApplication["operations"][number],
  seed: number,
) {
  const schema = contract.operations[name]?.input as { properties: { value: Readonly<Record<string, unknown>> } };
  const generated = await fc.sample(arbitraryOf(schema.properties.value), { seed, numRuns: VALUES_GENERATED });
  return [
    ...values.map((value) => ({ id: "A", value })),
    ...generated.map((value) => ({ id: "b", value })),
    { id: "a" },
  ];
}

/** Compares a refused input's first field and a thrown error's message, without the location that the cluster adds. */
function comparable(end: End): End {
  if (end.startsWith("input: ")) return /^input: [^:,]*/.exec(end)?.[0] ?? end;
  // Only the cluster adds the source line.
  return /^(thrown|acceptance-error): /.test(end) ? (end.split("\n")[0] ?? end) : end;
}

const seen = new Set<string>();

test.each(SEEDS)(
  "generated application %i",
  async (seed) => {
    const generated = await generatedApplication(seed, OPERATIONS);
    const folder = join(scratch, `application-${seed}`);
    mkdirSync(folder);
    for (const [name, text] of Object.entries(generated.files)) writeFileSync(join(folder, name), text);
    const bundled = await bundleApplication(folder, join(scratch, "applications"));
    if (!bundled.ok) throw new Error(JSON.stringify(bundled.error));
    const files = await filesOf(folder);
    const cluster = clusterOf(bundled.value);
    const kit = new TestKit(files);
    for (const operation of generated.operations)
      for (const input of await inputsOf(bundled.value.contract, operation, seed)) {
        const expected = comparable(await inKit(kit, operation.name, input));
        const found = comparable((await cluster(operation.name, input)).replace(/^thrown: \w*Error: /, "thrown: "));
        expect({ operation: operation.name, input, end: found }).toEqual({
          operation: operation.name,
          input,
          end: expected,
        });
        seen.add(expected.split(":")[0] ?? "");
      }
  },
  120_000,
);

test("the generated applications are wrong in many ways, and right in some", () => {
  expect([...seen]).toEqual(
    expect.arrayContaining(["pass", "input", "thrown", "as-given", "completeness", "oversize"]),
  );
});
