/**
 * Runs the code in the manual. The service of docs/develop/applications.md grows from page to page. After each page it
 * must compile, bundle as `redoubt app check` would bundle it, and do in the test kit what the page says.
 * `e2e/package/package.e2e.ts` runs the tutorial's commands, and `e2e/conduit/client.e2e.ts` the client's page.
 */
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { bundleApplication, requiredEdits } from "@redoubt/cluster/bench";
import { afterAll, expect, test } from "vitest";
import { type Files, listingsOf, withListings } from "./listings.test-support.ts";

interface Kit {
  run(
    operation: string,
    input: unknown,
    request?: object,
  ): Promise<{ outcome: unknown; reply: { status: number; body: unknown }; user: string; code: string }>;
  value(object: string): unknown;
  effects(): unknown[];
}

const root = join(import.meta.dirname, "..", "..");
// Inside the repository, so that the examples can import its packages.
mkdirSync(join(root, ".turbo"), { recursive: true });
const scratch = mkdtempSync(join(root, ".turbo", "manual-"));
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

const read = (path: string): string => readFileSync(join(root, path), "utf8");
const listingsOn = (page: string) => listingsOf(read(`docs/${page}.md`));

/** In the order of the manual's contents. */
const GROWING =
  "applications data policies guards invariants handlers routes end-users effects sensitive-data versions";
const stages = new Map<string, Files>();
for (const page of GROWING.split(" "))
  stages.set(page, withListings([...stages.values()].at(-1) ?? {}, listingsOn(`develop/${page}`)));
const starter = stages.get("applications") ?? {};
stages.set("tutorial", withListings(starter, listingsOn("start/tutorial")));
stages.set("testing", withListings(starter, listingsOn("develop/testing")));

const withSourceNames = (code: string): string =>
  code.replaceAll('"redoubt/test"', '"redoubt/application/test"').replaceAll('"redoubt/', '"@redoubt/');

function write(folder: string, files: Files, rewrite = (code: string): string => code): string {
  mkdirSync(join(scratch, folder), { recursive: true });
  for (const [name, code] of Object.entries(files)) writeFileSync(join(scratch, folder, name), rewrite(code));
  return join(scratch, folder);
}

const KIT = `import { TestKit } from "redoubt/test";
import * as trusted from "./acceptance.ts";
import contract from "./contract.ts";
import execution from "./execution.ts";
export default () => new TestKit({ contract, execution, acceptance: trusted.default, acceptanceUpgrades: trusted.upgrades });
`;

/** The service as it is after this page, in which Ada and Bob have registered and opened a wallet each. */
async function serviceAfter(page: string, stage = stages.get(page)) {
  const files = { "execution.ts": "export default {};", ...stage, "kit.ts": KIT };
  const kit: Kit = (await import(join(write(`run/${page}`, files, withSourceNames), "kit.ts"))).default();
  let now = 0;
  /** Every result must pass its test, so that no honest caller is quarantined. */
  const call = async (user: string | undefined, operation: string, input: object = {}) => {
    const result = await kit.run(operation, input, { user, now: ++now });
    expect(result.outcome).toEqual({ pass: true });
    return { ...result, ...result.reply };
  };
  const register = async (name: string): Promise<string> => {
    const { user } = await call(undefined, "register", { email: `${name}@example.org`, password: "correct horse" });
    await call(user, "open", { name });
    return user;
  };
  return { kit, call, ada: await register("ada"), bob: await register("bob") };
}

test("every listing under Start and Develop belongs to a tested page", () => {
  const pages = ["start", "develop"].flatMap((guide) =>
    readdirSync(join(root, "docs", guide)).filter((page) => read(`docs/${guide}/${page}`).includes("```ts")),
  );
  expect(pages.sort()).toEqual([...stages.keys(), "client", "providers"].map((page) => `${page}.md`).sort());
});

test.each(["contract.ts", "acceptance.ts", "scenarios.ts"])("the manual shows the starter's %s", (file) => {
  const code = read(`apps/cli/starter/${file}`).replace(/^\/\*\*.*?\*\/\n/s, "");
  expect(withSourceNames(stages.get("testing")?.[file] ?? "")).toBe(code.replaceAll("starter", "my-service"));
});

test("the service compiles after every page, with the starter's options", () => {
  for (const [page, files] of stages) write(`types/${page}`, files, withSourceNames);
  const { compilerOptions } = JSON.parse(read("apps/cli/starter/tsconfig.json"));
  const config = { compilerOptions: { ...compilerOptions, customConditions: ["source"] }, include: ["*/*.ts"] };
  const folder = write("types", { "tsconfig.json": JSON.stringify(config) });
  const { status, stdout } = spawnSync(join(root, "node_modules/.bin/tsc"), ["-p", folder], { encoding: "utf8" });
  expect({ status, stdout }).toEqual({ status: 0, stdout: "" });
});

// Each page only adds to the service, so a stage stands for those before it.
test.each(["tutorial", "policies", "versions"])("the service can be deployed after %s.md", async (page) => {
  const bundled = await bundleApplication(write(`bundle/${page}`, stages.get(page) ?? {}), join(scratch, "bundles"));
  expect(bundled.ok ? requiredEdits(bundled.value.contract) : bundled.error).toEqual([]);
});

test("tutorial.md: the backdoor is rejected, and other transfers pass", async () => {
  const { kit, call, ada, bob } = await serviceAfter("tutorial");
  await call(bob, "open", { name: "mallory" });
  expect((await call(ada, "transfer", { from: "ada", to: "bob", amount: 30 })).body).toMatchObject({ credits: -30 });
  const { outcome } = await kit.run("transfer", { from: "ada", to: "mallory", amount: 1 }, { user: ada });
  expect(outcome).toMatchObject({ pass: false, check: "results-in" });
  expect(kit.value("wallet/mallory")).toMatchObject({ credits: 0 });
});

test("applications.md: a login needs the password, and a wallet's name is taken once", async () => {
  const { call, bob } = await serviceAfter("applications");
  const login = (password: string) => call(undefined, "login", { email: "Ada@example.org", password });
  expect([(await login("correct horse")).status, (await login("another horse")).status]).toEqual([200, 401]);
  await expect(call(bob, "open", { name: "ada" })).rejects.toMatchObject({ conflict: { kind: "key" } });
});

const bill = (number: string) => ({ email: "bob@example.org", number, amount: 5 });

test("data.md: a bill's number is used once, and its payer lists it in pages", async () => {
  const { call, ada, bob } = await serviceAfter("data");
  for (let number = 1; number <= 21; number++) await call(ada, "issue", bill(`${number}`));
  expect((await call(ada, "issue", bill("1"))).status).toBe(409);
  const first = (await call(bob, "due")).body as { total: number; next: string };
  expect(first.total).toBe(21);
  expect((await call(bob, "due", { cursor: first.next })).body).toMatchObject({ bills: [{ number: "1" }], next: null });
  expect((await call(ada, "due")).body).toEqual({ bills: [], total: 0, next: null });
});

test.each(["guards", "versions"])("%s.md: a member spends from a wallet, but cannot manage it", async (page) => {
  const { kit, call, ada, bob } = await serviceAfter(page);
  const spend = async () => (await call(bob, "transfer", { from: "ada", to: "bob", amount: 5 })).status;
  expect(await spend()).toBe(404);
  await call(ada, "share", { name: "ada", email: "bob@example.org" });
  expect(await spend()).toBe(200);
  expect((await call(bob, "shared-with-me")).body).toEqual([kit.value("wallet/ada")]);
  expect((await call(ada, "shared-with-me")).body).toEqual([]);
  expect((await call(bob, "share", { name: "ada", email: "ada@example.org" })).status).toBe(404);
  expect((await call(bob, "unshare", { name: "ada", member: bob })).status).toBe(404);
  await call(ada, "unshare", { name: "ada", member: bob });
  expect(await spend()).toBe(404);
  expect((await call(bob, "shared-with-me")).body).toEqual([]);
});

test("policies.md: without the refusal in share, the policy stops a member who invites others", async () => {
  const files = stages.get("policies") ?? {};
  const acceptance = files["acceptance.ts"]?.replace(/^ *refusals: \{ missing: .*\n/m, "") ?? "";
  const { kit, call, ada, bob } = await serviceAfter("unrefused", { ...files, "acceptance.ts": acceptance });
  await call(ada, "share", { name: "ada", email: "bob@example.org" });
  const trial = await kit.run("share", { name: "ada", email: "ada@example.org" }, { user: bob });
  expect(trial).toMatchObject({ outcome: { pass: false, check: "policy" }, reply: { status: 403 } });
});

test("versions.md: the upgrade turns a member of policies.md into one of the new schema", async () => {
  const [old, current] = [await serviceAfter("policies"), await serviceAfter("versions")];
  for (const { call, ada } of [old, current]) await call(ada, "share", { name: "ada", email: "bob@example.org" });
  const { upgrades } = await import(join(scratch, "run/versions/acceptance.ts"));
  const upgraded = upgrades.member[2](old.kit.value(`member/ada/${old.bob}`));
  expect(upgraded).toEqual(current.kit.value(`member/ada/${current.bob}`));
});

test("invariants.md: nobody bills themselves", async () => {
  const { call, bob } = await serviceAfter("invariants");
  await expect(call(bob, "issue", bill("1"))).rejects.toMatchObject({ conflict: { name: "two-parties" } });
});

test("handlers.md and routes.md: only the owner draws a reference and sees the wallet", async () => {
  const { kit, call, ada, bob } = await serviceAfter("routes");
  await call(ada, "new-reference", { name: "ada" });
  expect((await call(ada, "new-reference", { name: "ada" })).body).toEqual(kit.value("reference/ada"));
  expect((await call(ada, "show", { name: "ada" })).body).toEqual(kit.value("wallet/ada"));
  for (const operation of ["new-reference", "show"])
    expect((await call(bob, operation, { name: "ada" })).status).toBe(404);
});

test("end-users.md: a mailed code sets a new password, once", async () => {
  const { call } = await serviceAfter("end-users");
  const [email, password] = ["ada@example.org", "another horse"];
  const { code } = await call(undefined, "forgot-password", { email });
  expect((await call(undefined, "reset-password", { code, password })).status).toBe(200);
  expect((await call(undefined, "reset-password", { code, password })).status).toBe(400);
  expect((await call(undefined, "login", { email, password })).status).toBe(200);
});

test("effects.md: only its issuer cancels a bill, and its payer gets one mail", async () => {
  const { kit, call, ada, bob } = await serviceAfter("effects");
  const { id } = (await call(ada, "issue", bill("7"))).body as { id: string };
  const statuses = [];
  for (const user of [bob, ada, ada]) statuses.push((await call(user, "cancel", { id })).status);
  expect(statuses).toEqual([404, 200, 404]);
  expect(kit.effects()).toMatchObject([{ name: "notice", payload: { to: "bob@example.org", text: "Ignore bill 7." } }]);
});

test("providers.md shows lines of the billing example, in their order", () => {
  const linesOf = (code: string): string[] => code.split("\n").flatMap((line) => line.trim() || []);
  const lines = linesOf(read("examples/billing/contract.ts"));
  const listings = listingsOn("develop/providers");
  expect(listings).toHaveLength(2);
  for (const { code } of listings) {
    let next = 0;
    const foreign = linesOf(code).filter((line) => {
      const found = lines.indexOf(line, next);
      if (found >= 0) next = found + 1;
      return found < 0;
    });
    expect(foreign).toEqual([]);
  }
});

// The test that applications.md shows becomes one of this file's.
await import(join(write("run/testing", stages.get("testing") ?? {}, withSourceNames), "service.test.ts"));
