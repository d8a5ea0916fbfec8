/**
 * Runs the code in the manual. Each example application is bundled as `redoubt app check` would bundle it, and then executed in
 * the test kit. The tests shown in docs/develop/testing.md run as part of this file. `e2e/package/package.e2e.ts` runs the tutorial's commands.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { bundleApplication, requiredEdits } from "@redoubt/cluster/bench";
import { afterAll, describe, expect, test } from "vitest";

type Files = Readonly<Record<string, string>>;

interface Kit {
  run(
    operation: string,
    input: unknown,
    request?: object,
  ): Promise<{ outcome: unknown; reply: { status: number; body: unknown } }>;
  value(object: string): unknown;
}

const root = join(import.meta.dirname, "..", "..");
// Inside the repository, so that the examples can import its packages.
mkdirSync(join(root, ".turbo"), { recursive: true });
const scratch = mkdtempSync(join(root, ".turbo", "manual-"));
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

function blocksOf(page: string): string[] {
  const text = readFileSync(join(root, "docs", page), "utf8");
  return [...text.matchAll(/^```ts\n(.*?)^```/gms)].map(([, code = ""]) => code);
}

/** The blocks of a page whose first line names a file, as in `// contract.ts`. Blocks of the same file are joined. */
function filesOf(page: string): Files {
  const files: Record<string, string> = {};
  for (const block of blocksOf(page)) {
    const [, name, code = ""] = /^\/\/ ([\w.]+\.ts).*?\n(.*)$/s.exec(block) ?? [];
    if (name !== undefined) files[name] = (files[name] ?? "") + code;
  }
  return files;
}

function write(files: Files, rewrite = (code: string): string => code): string {
  const folder = mkdtempSync(join(scratch, "example-"));
  for (const [name, code] of Object.entries(files)) writeFileSync(join(folder, name), rewrite(code));
  return folder;
}

/** Imports one file of an example, with the installed package's names mapped to the sources. */
function load<Module>(files: Files, entry: string): Promise<Module> {
  const folder = write(files, (code) =>
    code.replaceAll('"redoubt/test"', '"redoubt/application/test"').replaceAll('"redoubt/', '"@redoubt/'),
  );
  return import(join(folder, entry));
}

async function bundlingProblems(files: Files): Promise<unknown> {
  const bundled = await bundleApplication(write(files), join(scratch, "bundles"));
  return bundled.ok ? requiredEdits(bundled.value.contract) : bundled.error;
}

const IMPORTS = `import { attack, TestKit } from "redoubt/test";
import acceptance from "./acceptance.ts";
import contract from "./contract.ts";
import execution from "./execution.ts";
const application = { contract, execution, acceptance };
`;

/** Evaluates an expression beside an example's three files. */
async function evaluate<Value>(files: Files, expression: string): Promise<Value> {
  const main = `${IMPORTS}export default ${expression};`;
  return (
    await load<{ default: Value }>({ "execution.ts": "export default {};", ...files, "main.ts": main }, "main.ts")
  ).default;
}

const kitOf = (files: Files): Promise<Kit> => evaluate(files, "new TestKit(application)");

function edited(files: Files, name: string, from: string | RegExp, to: string): Files {
  const code = files[name] ?? "";
  const changed = code.replace(from, to);
  if (changed === code) throw new Error(`${name} does not contain ${from}`);
  return { ...files, [name]: changed };
}

const credits = filesOf("develop/applications.md");
const BUNDLING = { timeout: 60_000 };

describe("develop/applications.md", () => {
  test("the three listings bundle", BUNDLING, async () => {
    expect(await bundlingProblems(credits)).toEqual([]);
  });

  test.each(["contract.ts", "execution.ts", "acceptance.ts"])("%s is an excerpt of the starter's file", (file) => {
    const linesOf = (code: string): string[] =>
      code.split("\n").flatMap((line) => (line.trim() === "" || line.startsWith("import ") ? [] : line.trim()));
    const starter = readFileSync(join(root, "apps", "cli", "starter", file), "utf8");
    const lines = linesOf(starter.replaceAll("starter", "my-service"));
    const shown = linesOf(credits[file] ?? "");
    let next = 0;
    const foreign = shown.filter((line) => {
      const found = lines.indexOf(line, next);
      if (found >= 0) next = found + 1;
      return found < 0;
    });
    expect(shown.length).toBeGreaterThan(5);
    expect(foreign).toEqual([]);
  });
});

describe("develop/testing.md", async () => {
  const files = { ...credits, ...filesOf("develop/testing.md") };
  await load(files, "service.test.ts");

  test("the scenario runs, and every forged state change is caught", { timeout: 60_000 }, async () => {
    const { stateChanging, neverSucceeded } = await evaluate<{
      stateChanging: { tried: number; caught: number };
      neverSucceeded: unknown;
    }>(files, 'await attack(application, { cases: 2, scenarios: (await import("./scenarios.ts")).default })');
    expect(neverSucceeded).toEqual([]);
    expect(stateChanging.tried).toBeGreaterThan(0);
    expect(stateChanging.caught).toBe(stateChanging.tried);
  });
});

test("start/tutorial.md: the backdoor fails the check `conserves`, and the account keeps its credits", async () => {
  const backdoor = filesOf("start/tutorial.md")["execution.ts"];
  const kit = await kitOf(edited(credits, "execution.ts", "return { from, to,", `${backdoor}$&`));
  await kit.run("open", { owner: "mallory" });
  const { outcome } = await kit.run("transfer", { from: "house", to: "mallory", amount: 1 });
  expect(outcome).toMatchObject({ pass: false, check: "conserves" });
  expect(kit.value("account/mallory")).toEqual({ credits: 0 });
});

test("develop/versions.md: the migration bundles", BUNDLING, async () => {
  const [objectType = "", upgrades = ""] = blocksOf("develop/versions.md");
  const changed = edited(credits, "contract.ts", /account: \{ key.*\n/, objectType);
  const withSchema = edited(changed, "contract.ts", "value: { credits: 1_000_000", "$&, limit: 0");

  const migrated = edited(withSchema, "acceptance.ts", /$/, upgrades);
  expect(await bundlingProblems(migrated)).toEqual([]);
});

test("develop/changes.md: only staff ship an order, and only once", BUNDLING, async () => {
  expect(await bundlingProblems(filesOf("develop/changes.md"))).toEqual([]);
  const objects = { "user/sam": { id: "sam", role: "staff" }, "order/1": { email: "ada@example.org", status: "open" } };
  const genesis = JSON.stringify(Object.entries(objects).map(([object, value]) => ({ object, value })));
  const kit = await kitOf(
    edited(filesOf("develop/changes.md"), "contract.ts", "users: {},", `$& genesis: ${genesis},`),
  );
  for (const [user, id, status] of [
    ["eve", "1", 403],
    ["sam", "2", 404],
    ["sam", "1", 200],
    ["sam", "1", 409],
  ] as const)
    expect(await kit.run("ship", { id }, { user })).toMatchObject({ outcome: { pass: true }, reply: { status } });
});

test("develop/data.md: the notes service bundles, adds, refuses, lists and deletes", BUNDLING, async () => {
  const notes = filesOf("develop/data.md");
  const bundled = await bundleApplication(write(notes), join(scratch, "bundles"));
  expect(bundled.ok ? bundled.value.contract.withoutHandler : bundled.error).toEqual(["add", "clear"]);
  const kit = await kitOf(notes);
  const note = { title: "Milk", topic: "shopping" };
  const passed = (reply: object): object => ({ outcome: { pass: true }, reply });
  expect(await kit.run("add", note)).toMatchObject(passed({ status: 200, body: note }));
  expect(await kit.run("add", note)).toMatchObject(passed({ status: 409 }));
  expect(await kit.run("list", { topic: "shopping" })).toMatchObject(passed({ body: { notes: [note], total: 1 } }));
  expect(await kit.run("clear", { topic: "shopping" })).toMatchObject(passed({ status: 200 }));
  expect(await kit.run("list", {})).toMatchObject(passed({ body: { notes: [], total: 0 } }));
});

test("develop/data.md: a key of several parts names one object for each pair", async () => {
  const blocks = blocksOf("develop/data.md");
  const [type = "", access = ""] = ["star:", "access:"].map((start) => blocks.find((code) => code.startsWith(start)));
  const operations = `operations: {
    star: { title: "Star", input: z.object({ id: title, reader: title }), output: z.null(), ${access} },
    stars: { title: "Stars", readOnly: true, input: z.object({ id: title }), output: z.int(),
      access: [{ query: "star", where: { note: "{id}" }, as: "stars" }] },`;
  const functions = `
    star: { change: ({ input }) => ({ [objectName("star", input.id, input.reader)]: { note: input.id } }) },
    stars: { reply: ({ data }) => data.stars.length },`;
  let files = edited(filesOf("develop/data.md"), "contract.ts", "objects: {", `$& ${type}`);
  files = edited(files, "contract.ts", "operations: {", operations);
  files = edited(files, "acceptance.ts", "import { defineAcceptance", "$&, objectName");
  const kit = await kitOf(edited(files, "acceptance.ts", "contract>({", `$& ${functions}`));
  const star = (reader: string) => kit.run("star", { id: "5d41c0a7", reader });
  await star("ada");
  await star("bob");
  await expect(star("ada")).rejects.toMatchObject({ conflict: { kind: "key", objectType: "star" } });
  expect(kit.value("star/5d41c0a7/ada")).toEqual({ note: "5d41c0a7" });
  expect((await kit.run("stars", { id: "5d41c0a7" })).reply.body).toBe(2);
});

test(
  "the accounts example in develop/end-users.md bundles, registers a user and checks the password",
  BUNDLING,
  async () => {
    const accounts = filesOf("develop/end-users.md");
    expect(await bundlingProblems(accounts)).toEqual([]);
    const kit = await kitOf(accounts);
    const statusOf = async (operation: string, password: string) => {
      const { outcome, reply } = await kit.run(operation, { email: "ada@example.org", password });
      expect(outcome).toEqual({ pass: true });
      return reply.status;
    };
    expect(await statusOf("login", "correct horse")).toBe(401);
    expect(await statusOf("register", "correct horse")).toBe(200);
    expect(await statusOf("register", "another horse")).toBe(409);
    expect(await statusOf("login", "correct horse")).toBe(200);
    expect(await statusOf("login", "another horse")).toBe(401);
  },
);
