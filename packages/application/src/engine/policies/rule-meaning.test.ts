/** A rule allows what it seems to, however it is written. */
import { describe, expect, test } from "vitest";
import { z } from "zod";
import { defineContract } from "../../authoring/define-contract.ts";
import type { PolicyViewOf } from "../../authoring/policy-types.ts";
import { requiredEdits } from "../../compiler/review/required-edits.ts";
import { checkUpgrades } from "../../compiler/versions/check-upgrades.ts";
import { compareContracts } from "../../compiler/versions/compatibility.ts";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import { mustCompile } from "../../test-kit/cluster/must-compile.ts";
import { TestKit, type TrialRequest } from "../../test-kit/cluster/test-kit.ts";

const text = z.string();
const note = z.strictObject({
  org: text,
  owner: text.nullable(),
  team: text.optional(),
  folder: text.optional(),
  title: text,
  status: z.enum(["draft", "public"]),
  isShared: z.boolean(),
  size: z.int().min(0),
  readers: z.array(text.nullable()),
  deletedAt: z.int().nullable(),
  expires: z.iso.datetime().optional(),
});
const reading = { title: "Read", allow: ["anonymous"], readOnly: true, input: z.object({}), output: z.null() } as const;
const definition = defineContract({
  name: "notes",
  title: "Notes",
  version: 1,
  derived: true,
  users: {},
  objects: {
    member: { key: "{org}/{user}", schema: z.strictObject({ team: text.optional() }), linked: true },
    folder: { key: "{id}", schema: z.strictObject({ org: text, owner: text.nullable() }), linked: true },
    note: {
      key: "{id}",
      schema: note,
      lookups: { me: "member/{org}/{$user}", folder: "folder/{folder}", host: "member/{folder.org}/{$user}" },
      indexes: { ofOwner: { by: ["org", "owner"] } },
    },
  },
  operations: {
    list: { ...reading, access: [{ query: "note", where: { org: "acme", owner: null }, as: "page" }] },
    count: {
      ...reading,
      access: [{ query: "note", where: { org: "acme", owner: "{$user}" }, limit: 0, count: true, as: "page" }],
    },
    "count-unowned": {
      ...reading,
      access: [{ query: "note", where: { org: "acme", owner: null }, limit: 0, count: true, as: "page" }],
    },
  },
});
type View = PolicyViewOf<typeof definition, "note">;
type Rule = (view: View) => unknown;

const UNOWNED = { org: "acme", owner: null, title: "", status: "draft", isShared: true, size: 1, readers: [null] };

async function outcomeOf(read: Rule, operation: string, request: TrialRequest = {}) {
  const acceptance = { $policies: { note: { read } }, list: {}, count: {}, "count-unowned": {} };
  const kit = new TestKit({ contract: definition, acceptance });
  kit.put("member/acme/ada", { team: "sales" });
  kit.put("folder/f", { org: "acme", owner: null });
  kit.put("note/n", { ...UNOWNED, folder: "f", deletedAt: null });
  return (await kit.run(operation, {}, request)).outcome;
}

describe("a caller without a user ID", () => {
  const matches: Rule[] = [
    ({ value, user }) => value.owner === user,
    (view) => view.user === view.value.owner && view.value.deletedAt === null,
    ({ value, user }) => value.readers.includes(user),
    ({ data, user }) => data.folder?.owner === user,
    ({ value, user }) => value.team === (user ?? undefined),
    ({ value, user }) => value.owner === user || (user !== null && value.isShared),
    ({ value, user }) => value.owner === user || value.deletedAt !== null,
    ({ value, data }) => data.me?.team === value.team,
    ({ data }) => data.me?.team === data.host?.team,
  ];
  test.each(matches)("matches no empty field: %s", async (rule) => {
    for (const principal of ["anonymous:::1", "backend"])
      expect(await outcomeOf(rule, "list", { principal })).toMatchObject({
        check: "policy",
        detail: expect.stringMatching(/may not read note\/n .*: it holds only because \S+ and \S+ are both empty$/),
      });
  });

  test("cannot count the rows without an owner either", async () => {
    expect(await outcomeOf(({ value, user }) => value.owner === user, "count-unowned")).toMatchObject({ pass: false });
  });

  const explicit: Rule[] = [
    ({ user }) => user === null,
    ({ value, user }) => value.owner === null && user === null,
    ({ value, user }) => value.owner === null || value.owner === user,
    ({ value, user }) => value.owner === user || value.owner === null,
    ({ value, user }) => value.owner === user || value.isShared,
    ({ value, user }) => value.owner === user || (value.owner === null && value.isShared),
    ({ value, user }) => value.owner === user || user === null,
    ({ value, user }) => (user === null ? value.deletedAt === null : true),
    ({ value, data }) => value.team === data.me?.team || value.team === undefined,
    ({ value, data }) => data.me === null && value.owner === data.folder?.owner,
  ];
  test.each(explicit)("is let in by a rule that says so: %s", async (rule) => {
    expect(await outcomeOf(rule, "list")).toEqual({ pass: true });
  });
});

test("a stranger's missing membership matches no empty field", async () => {
  const rule: Rule = ({ value, data }) => data.me?.team === value.team;
  expect(await outcomeOf(rule, "list", { user: "eve" })).toMatchObject({ check: "policy" });
});

describe("a count of one's own rows", () => {
  const owns: Rule = ({ value, user }) => value.owner === user;
  const others: Rule[] = [
    ({ value, data }) => data.me !== null && data.me.team === value.team,
    ({ value }) => value.status === "public" && value.isShared,
    ({ value }) => value.title === "rules" || value.title.startsWith("faq"),
    ({ value }) => value.size > 10 && value.size < 20,
    ({ value, user }) => value.readers.includes(user),
    ({ value }) => value.deletedAt === null,
    ({ data, user }) => data.folder?.owner === user,
    ({ data }) => data.host !== null,
    ({ value }) => value.title.toLowerCase() === "rules" && value.title.length < 9,
    ({ value, now }) => Date.parse(value.expires ?? "") > now,
  ];
  test.each(others)("is allowed on either side of || with %s", async (other) => {
    for (const rule of [(view: View) => other(view) || owns(view), (view: View) => owns(view) || other(view)])
      expect(await outcomeOf(rule, "count", { user: "ada" })).toEqual({ pass: true });
    expect(await outcomeOf(other, "count", { user: "ada" })).toMatchObject({ check: "policy" });
  });

  test("is allowed if the rule takes its fields apart first", async () => {
    const rule: Rule = ({ value: { team, owner }, data, user }) => team === data.me?.team || owner === user;
    expect(await outcomeOf(rule, "count", { user: "ada" })).toEqual({ pass: true });
  });

  const exclusions: [string, Rule][] = [
    ["status", ({ value }) => value.status !== "public"],
    ["title", ({ value }) => value.title !== "secret"],
    ["title", ({ value }) => !value.title.endsWith(".key")],
    ["title", ({ value }) => !/^x/.test(value.title)],
    ["team", ({ value, data }) => value.team !== data.me?.team],
    ["team", ({ value }) => value.title !== value.team],
    ["title", ({ value }) => value.title.toLowerCase() !== "secret"],
    ["title.length", ({ value }) => value.title.length < 1_000],
    ["expires", ({ value, now }) => !(Date.parse(value.expires ?? "") < now)],
    ["deletedAt", ({ value }) => !value.deletedAt],
    ["size", ({ value }) => value.size !== 1_234],
    ["readers", ({ value, user }) => !value.readers.includes(user)],
    ["isShared", ({ value }) => !(value.status === "public" && value.isShared)],
    ["the lookup folder", ({ data }) => data.folder === null],
    ["other fields", ({ value }) => Object.keys(value).length > 0],
  ];
  test.each(exclusions)("is denied if the rule excludes rows by %s: %s", async (field, rule) => {
    expect(await outcomeOf(rule, "count", { user: "ada" })).toMatchObject({
      detail: expect.stringContaining(`the rule depends on ${field}, by which the query does not filter`),
    });
  });
});

test.each<[Rule, string]>([
  [async () => true, "a rule cannot be async"],
  [({ value }) => value.size, "it must return true or false, but returns a value of type number"],
])("the violation explains %s", async (rule, reason) => {
  expect(await outcomeOf(rule, "list")).toMatchObject({ detail: expect.stringContaining(reason) });
});

describe("an upgrade of a field that a lookup uses", () => {
  function compiled(version: number, objects: object = {}): ContractJson {
    const all = { ...definition.objects, ...objects };
    return mustCompile({
      ...definition,
      version,
      objects: all,
      operations: { list: definition.operations.list },
    });
  }
  type Old = Record<string, unknown>;
  function editsOf(type: "note" | "folder", upgrade: (old: Old) => object): string[] {
    const contract = compiled(2, { [type]: { ...definition.objects[type], version: 2 } });
    const checked = checkUpgrades(contract, { [type]: { 2: upgrade } }, "");
    if (!checked.ok) throw new Error(JSON.stringify(checked.error));
    return requiredEdits(checked.value).flatMap(({ field, message }) => (field === "upgrades" ? message : []));
  }

  test.each<["note" | "folder", string, (old: Old) => object]>([
    ["note", "folder", ({ directory, ...old }) => ({ ...old, folder: directory })],
    ["note", "folder", ({ directory, ...old }) => ({ folder: directory, ...old })],
    ["note", "folder", (old) => ({ ...old, folder: old.folder ?? old.directory })],
    ["note", "org", (old) => ({ ...old, org: String(old.org).toLowerCase() })],
    ["folder", "org", ({ tenant, ...old }) => ({ ...old, org: tenant })],
  ])("needs an edit: %s.%s by %s", (type, field, upgrade) => {
    expect(editsOf(type, upgrade)).toEqual([expect.stringContaining(`version 2 changes "${field}", which a lookup`)]);
  });

  test("may change other fields", () => {
    expect(editsOf("note", ({ name, ...old }) => ({ ...old, title: name }))).toEqual([]);
  });

  test("cannot be deployed if it makes up a value for stored objects", () => {
    const folder = { ...definition.objects.folder, schema: z.strictObject({ org: text.optional() }) };
    const next = compiled(2, { folder: { ...definition.objects.folder, version: 2 } });
    expect(compareContracts(compiled(1, { folder }), next).problems).toMatchObject([
      { where: "object folder", field: "lookups", message: expect.stringContaining('may lack "org"') },
    ]);
  });
});
