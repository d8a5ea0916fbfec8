import { expect, test } from "vitest";
import { z } from "zod";
import type { AccessDefinition } from "../../authoring/define-contract.ts";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import { compileContract } from "../definition/compile-contract.ts";
import { requiredEdits } from "./required-edits.ts";

const text = z.string();
const schema = z.strictObject({ id: text, topic: text, at: z.int() });
const indexes = { all: { order: ["at"] }, byTopic: { by: ["topic"], order: ["at"] } };
const input = z.object({
  id: text,
  topic: text.optional(),
  filter: z.object({ topic: text }).optional(),
  topics: z.array(text).optional(),
  before: z.int().optional(),
  preset: text.default("drafts"),
});

function contractOf(access: AccessDefinition[]): ContractJson {
  const operations = { act: { title: "Act", input, output: z.null(), access } };
  const objects = { note: { key: "{id}", schema, indexes } };
  const compiled = compileContract({ name: "notes", title: "Notes", version: 1, objects, operations });
  return compiled.ok ? compiled.value : expect.unreachable(JSON.stringify(compiled.error));
}

const editsOf = (contract: ContractJson): string =>
  requiredEdits(contract)
    .filter(({ field }) => field === "access")
    .map(({ message }) => message)
    .join();

const byTopic = (topic: string) => ({ query: "note", where: { topic }, mode: "delete" }) as const;
const model = (object: string) => ({ object, mode: "read", as: "model" }) as const;
const listed = { ...byTopic("{topic}"), mode: "read", as: "page" } as const;
const distinct = { distinct: "note", field: "topic" };

test.each<[AccessDefinition[], string]>([
  [[byTopic("{topic}")], 'add when: "{topic}"'],
  [[{ ...byTopic("{filter.topic}"), mode: "write" }], 'add when: "{filter.topic}"'],
  [[byTopic("{topics[]}")], 'add when: "{topics}"'],
  [[{ query: "note", below: "{before}", mode: "delete" }], 'add when: "{before}"'],
  [[{ ...byTopic("{topic}"), when: "{before}" }], 'add when: "{topic}"'],
  [[listed, { object: "note/{page[].id}", mode: "delete" }], "entry 1: without the optional input {topic}"],
  [[model("note/{topic}"), byTopic("{model.topic}")], "entry 2: without the optional input {topic}"],
  [[{ ...model("note/{id}"), unless: "{topic}" }, byTopic("{model.topic}")], 'Add unless: "{topic}"'],
  [[{ ...distinct, limit: 5 }], "add truncate: true"],
])("%j needs an edit", (access, edit) => {
  expect(editsOf(contractOf(access))).toContain(edit);
});

test.each<[AccessDefinition[]]>([
  [[byTopic("{id}"), byTopic("{preset}")]],
  [
    [
      { ...byTopic("{topic}"), when: "{topic}" },
      { query: "note", mode: "delete", unless: "{topic}" },
    ],
  ],
  [[listed, { object: "note/{id}", mode: "write" }]],
  [[model("note/{id}"), byTopic("{model.topic}")]],
  [[distinct, { ...distinct, limit: 5, after: "{topic}" }, { ...distinct, limit: 5, truncate: true }]],
])("%j needs none", (access) => {
  expect(editsOf(contractOf(access))).toBe("");
});

test("a deployed query that stands for its first rows without saying so is reported", () => {
  const contract = contractOf([listed]);
  const cut = JSON.stringify(contract, (key, value) => (key === "whole" ? undefined : value));
  expect(editsOf(contract)).toBe("");
  expect(editsOf(JSON.parse(cut))).toMatch(/beyond the first 100/);
});
