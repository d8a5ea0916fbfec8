import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { attackFolder } from "../attack/folder.ts";
import type { AcceptanceMutantReport } from "../cases/types.ts";

const FILES = {
  "contract.ts": `
    import { defineContract } from "redoubt/application";
    import { z } from "zod";
    const id = z.enum(["a", "b"]);
    const note = z.strictObject({ owner: z.string(), text: z.string(), likes: z.int().min(0), isOpen: z.boolean() });
    const named = { object: "note/{id}", mode: "write", as: "note", orRefuse: "no" };
    const on = (more) => ({ title: "On a note", allow: ["user"], input: z.object({ id }), output: z.null(), access: [named], ...more });
    const no = { status: 404, title: "No", detail: "No." };
    export default defineContract({
      name: "notes", title: "Notes", version: 1, derived: true, users: {}, refusals: { no },
      guards: { owner: { access: [{ ...named, mode: "read", as: "mine" }], refusal: "no" } },
      objects: { note: { key: "{id}", schema: note, linked: true }, user: { key: "{id}", schema: z.int() } },
      operations: {
        write: on({ access: [{ object: "note/{$new}", mode: "create" }] }),
        show: on({ allow: ["anonymous"], readOnly: true, output: z.string(), access: [{ ...named, mode: "read" }] }),
        close: on({ guard: "owner", refusals: { closed: no } }),
        checked: on({}),
        quiet: on({}),
        like: on({}),
        count: on({ access: [{ object: "user/{$user}", mode: "write", as: "me", orRefuse: "no" }], refusals: { full: no } }),
        handled: on({}),
      },
      genesis: [
        { object: "user/ada", value: 0 },
        { object: "user/bob", value: 3 },
        { object: "note/a", value: { owner: "ada", text: "secret", likes: 0, isOpen: true } },
        { object: "note/b", value: { owner: "bob", text: "other", likes: 0, isOpen: false } },
      ],
    });`,
  "execution.ts": `export default { handled: (tx, { id }, { data }) => tx.set("note/" + id, { ...data.note, likes: 7 }) };`,
  "helpers.ts": `export const isForeign = ({ data, user }) => data.note.owner !== user;`,
  "acceptance.ts": `import { must } from "redoubt/application";
    import { isForeign } from "./helpers.ts";
    const set = ({ data, nameOf }, fields) => ({ [nameOf(data.note)]: { ...data.note, ...fields } });
    export default {
      $guards: { owner: ({ data, user }) => data.mine.owner === user },
      $invariants: { note: { few: ({ likes }) => likes < 8 } }, // invariant
      write: { change: ({ user, newId }) => ({ ["note/" + newId()]: { owner: user, text: "", likes: 0, isOpen: true } }) },
      show: {
        refusals: { no: (view) => isForeign(view) },
        reply: ({ data }) => data.note.text + "!", // reply
      },
      close: { refusals: { closed: ({ data }) => !data.note.isOpen }, change: (view) => set(view, { text: view.data.note.text + "." }) },
      checked: {
        refusals: { no: ({ data, user }) => user !== data.note.owner },
        change: (view) => set(view, { likes: 7 }),
        accept: must("own", ({ data, user }) => data.note.owner === user), // accept
      },
      quiet: { change: (view) => (view.user === view.data.note.owner ? set(view, { likes: 1 }) : {}) },
      like: { change: (view) => set(view, { likes: 2, isOpen: view.data.note.isOpen && view.now > 5 }) },
      count: { refusals: { full: ({ data }) => data.me >= 3 }, change: ({ data, user }) => ({ ["user/" + user]: data.me + 1 }) },
      handled: { change: (view) => set(view, { likes: 3 + 4 }) }, // test of a handler
    };`,
};

let mutants: readonly AcceptanceMutantReport[];
const folder = mkdtempSync(join(tmpdir(), "redoubt-mistakes-"));
afterAll(() => rmSync(folder, { recursive: true }));
beforeAll(async () => {
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(folder, name), text);
  mutants = (await attackFolder(folder, { cases: 12 })).acceptanceMutants ?? [];
});

const mutant = (what: string) => mutants.find((each) => each.what === what);

test.each([
  ["true instead of data.mine.owner === user", "close", "change", ["note.text"]],
  ["false instead of data.note.owner !== user", "show", "read", ["note"]],
  ["true instead of view.user === view.data.note.owner", "quiet", "change", ["note.likes"]],
  ["false instead of view.now > 5", "like", "change", ["note.isOpen"]],
])("a breach: %s", (what, operation, harm, fields) => {
  expect(mutant(what)).toMatchObject({ fate: "survived", passed: { operation, harm, fields, isBreach: true } });
  const { principal, owner } = mutant(what)?.passed?.example ?? {};
  expect(owner).toMatch(/^user:(ada|bob)$/);
  expect(principal).not.toBe(owner);
});

test("a mistake in a helper file is reported with its place", () => {
  expect(mutant("false instead of data.note.owner !== user")).toMatchObject({ file: "helpers.ts", line: 1 });
});

test("storing another's ID is acting in their name", () => {
  expect(mutants.find(({ what, line }) => line === 7 && what === "another caller instead of user")).toMatchObject({
    passed: { harm: "impersonation", fields: ["note.owner"], isBreach: true },
  });
});

test.each([
  ["false instead of !data.note.isOpen", "value"],
  ["false instead of data.me >= 3", "value"],
  ["3 instead of 2", "value"],
  ["false instead of data.mine.owner === user", "refusal"],
])("no breach: %s", (what, harm) => {
  expect(mutant(what)).toMatchObject({ fate: "survived", passed: { harm, isBreach: false } });
});

test.each([
  ["false instead of user !== data.note.owner", "own"],
  ["=== instead of !==", "own"],
  ["8 instead of 7", "invariant"],
  ["field likes = true", "object-schema"],
])("a second check catches: %s", (what, check) => {
  const found = mutants.findLast((each) => each.what === what && each.file === "acceptance.ts");
  expect(found).toMatchObject({ fate: "caught", caughtBy: { [check]: expect.any(Number) }, passed: null });
});

test("second checks and replies are not mutated", () => {
  const lines = FILES["acceptance.ts"].split("\n").flatMap((text, at) => (text.includes("//") ? [at + 1] : []));
  expect(lines).toHaveLength(4);
  expect(mutants.filter(({ file, line }) => file === "acceptance.ts" && lines.includes(line))).toEqual([]);
});
