import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { requiredEdits } from "@redoubt/application/internal";
import { expect, onTestFinished, test } from "vitest";
import { bundleApplication } from "../bundle-application.ts";

const FILES = {
  "contract.ts": `
import { defineContract } from "@redoubt/application";
import { z } from "zod";
export default defineContract({
  name: "notes", title: "Notes", version: 1, derived: true,
  objects: { note: { key: "{id}", schema: z.strictObject({ team: z.string() }), indexes: { all: { by: [] } } } },
  operations: {
    count: { title: "Count", readOnly: true, input: z.object({}), output: z.null(), access: [{ query: "note", count: true, as: "page" }] },
  },
});`,
  "helpers.ts": `
export const isHidden = ({ value }) => value.team === "r\\u00e9serv\\u00e9";
export async function isMember() { return false; }
export async function unused() {}`,
  "acceptance.ts": `
import { isHidden, isMember } from "./helpers.ts";
export default {
  $policies: { note: { read: (view) => isMember() && !isHidden(view), async create() { return true; } } },
  $invariants: { note: { "has-team": () => Promise.resolve(true) } },
  count: {},
};`,
};

test("the bundler notes the literals and the asynchronous functions of trusted code", async () => {
  const folder = mkdtempSync(join(tmpdir(), "redoubt-code-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(folder, name), text);
  const bundled = await bundleApplication(folder, join(folder, "out"));
  if (!bundled.ok) throw new Error(JSON.stringify(bundled.error));
  const { contract } = bundled.value;
  expect(contract.acceptanceCode?.literals).toContain("réservé");
  const message = expect.stringContaining('remove "async"');
  expect(requiredEdits(contract)).toEqual([
    { where: "helpers.ts", field: "isMember", message },
    { where: "acceptance.ts", field: "$policies.note.create", message },
    { where: "acceptance.ts", field: "$invariants.note.has-team", message },
  ]);
}, 60_000);
