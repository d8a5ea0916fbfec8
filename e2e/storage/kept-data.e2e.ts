/** Fields survive a rollback, counters are checked before they are relied on, and a cut answer is an error. */
import { join } from "node:path";
import { afterAll, expect } from "vitest";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { ApplicationFolders, type Edit } from "../applications/application-folders.ts";
import { callUntilAnswered } from "../harness/http.ts";
import { check, useCluster } from "../harness/suite.ts";

const SOURCE = join(projectRoot, "e2e", "applications", "inventory");
const cluster = useCluster(["--app", SOURCE, "--production"]);
const folders = new ApplicationFolders(SOURCE);
afterAll(() => folders.remove());

const inContract = (from: string, to: string): Edit => ({ file: "contract.ts", from, to });
const inTests = (from: string, to: string): Edit => ({ file: "acceptance.ts", from, to });
const adding = (operation: string, test: string): Edit[] => [
  inContract("    remove: {", `    ${operation},\n    remove: {`),
  inTests("  remove: {", `  ${test},\n  remove: {`),
];

const NOTED = [inContract("price: z.int() }", "price: z.int(), note: text.optional() }")];
const RATED = [
  ...NOTED,
  inContract("schema: item,", "schema: item.extend({ stars: z.int().optional() }), version: 2,"),
  inContract("z.array(item)", "z.array(item.extend({ stars: z.int().optional() }))"),
  inTests(
    "export default",
    "export const upgrades = { item: { 2: (item) => ({ ...item, stars: 0 }) } };\nexport default",
  ),
];
const SHELVED = [
  ...RATED,
  inContract("objects: {", 'objects: { shelf: { key: "{id}", schema: z.object({ value: z.int() }) },'),
  inContract("deletable: true", "deletable: true, indexes: { all: {} }"),
  ...adding(
    'value: { title: "Value", input: z.object({ id: text, value: z.int() }), output: z.null(), access: [{ object: "shelf/{id}", mode: "upsert" }] }',
    'value: { change: ({ input: { id, value } }) => ({ ["shelf/" + id]: { value } }) }',
  ),
  ...adding(
    'all: { title: "All", readOnly: true, input: z.object({}), output: z.unknown(), access: [{ query: "item", as: "items" }] }',
    "all: { reply: ({ data }) => [...data.items] }",
  ),
];
const COUNTED = [
  ...SHELVED,
  inTests("import { defineAcceptance", "import { counts, defineAcceptance"),
  inTests(
    "  put: {",
    '  $across: { valued: counts("item", { in: "shelf/{shelf}", field: "value", amount: (item) => item.price }) },\n  put: {',
  ),
];

const call = (operation: string, input: object) =>
  callUntilAnswered(cluster.caller, operation, input, { deadlineMs: 60_000 });
async function run(operation: string, input: object = {}): Promise<unknown> {
  const { status, text } = await call(operation, input);
  expect(status, text).toBe(200);
  return JSON.parse(text);
}
const item = (id: string, price: number, more: object = {}) => ({ id, code: id, shelf: "top", price, ...more });
const deploy = (version: number, edits: Edit[]) => cluster.redoubt("app", "deploy", folders.make(version, edits));

const kept = check("an older version's writes keep an optional field, and one of a later schema", async () => {
  const { current: first } = await cluster.redoubt("app", "versions");
  await deploy(2, NOTED);
  await run("put", { items: [item("a", 1, { note: "fragile" })] });
  await deploy(3, RATED);
  await run("put", { items: [item("b", 1, { note: "heavy", stars: 5 })] });
  await cluster.redoubt("app", "rollback", "--to", first);
  await run("put", { items: [item("a", 2), item("b", 3)] });
  await deploy(4, SHELVED);
  expect(await run("all")).toEqual([
    item("a", 2, { note: "fragile", stars: 0 }),
    item("b", 3, { note: "heavy", stars: 5 }),
  ]);
});

check("a query without a limit fails instead of leaving rows out", [kept], async () => {
  const items = Array.from({ length: 499 }, (_, at) => item(`free-${at}`, 0));
  for (const part of [items.slice(0, 250), items.slice(250)]) await run("put", { items: part });
  expect(await call("all", {})).toMatchObject({ status: 422, text: expect.stringContaining("more than 500 results") });
});

check("an invariant is not deployed over a wrong counter", [kept], async () => {
  await run("value", { id: "top", value: 4 });
  await expect(deploy(5, COUNTED)).rejects.toThrow('shelf/top violates the invariant "valued"');
  await run("value", { id: "top", value: 5 });
  await deploy(6, COUNTED);
  const { indexes } = await cluster.redoubt("data", "verify");
  expect(indexes).toContainEqual(expect.objectContaining({ stored: "valued", objects: 1, differences: [] }));
});
