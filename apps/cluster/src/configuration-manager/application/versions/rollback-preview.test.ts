import {
  type ContractJson,
  compileContract,
  type ObjectDefinition,
  withPredicates,
} from "@redoubt/application/internal";
import { expect, test } from "vitest";
import { z } from "zod";
import { planTakeover } from "./bundle-store.ts";
import { offerRollback, previewRollback, type Rollback } from "./rollback-preview.ts";

type Predicate = (value: unknown) => boolean;

function versionWith(version: number, more: Partial<ObjectDefinition>, fair?: Predicate): ContractJson {
  const schema = z.strictObject({ code: z.string(), start: z.int(), end: z.int() });
  const look = { title: "Look", input: z.object({}), output: z.object({}), access: [], readOnly: true };
  const objects = { show: { key: "{id}", schema, indexes: { byCode: { by: ["code"] } }, ...more } };
  const compiled = compileContract({ name: "shows", title: "Shows", version, objects, operations: { look } });
  if (!compiled.ok) return expect.fail(JSON.stringify(compiled.error));
  return withPredicates(compiled.value, fair && { show: { fair } });
}

function rollback(to: ContractJson, from: ContractJson): Rollback {
  const deployed = planTakeover([to], "newer", from, 1).change.contract;
  return { from, to, takeover: planTakeover([to, deployed], "older", to, 2), misreadings: { problems: [], notes: [] } };
}

const plain = (version: number) => versionWith(version, {});
const [strict, relaxed]: [Predicate, Predicate] = [(value) => value !== 1, (value) => value !== 2];
const noOverlap = { once: { range: ["start", "end"] } } as const;

test.each([
  ['the invariant "fair" of show', versionWith(1, {}, strict), versionWith(2, {}, relaxed)],
  ['the invariant "fair" of show', versionWith(1, {}, strict), plain(2)],
  ['the invariant "once" of show', versionWith(1, { noOverlap }), plain(2)],
  ["unique code of show", versionWith(1, { unique: [["code"]] }), plain(2)],
])("the check warns that objects that violate %s prevent a rollback", (rule, older, newer) => {
  const condition = `Stored objects that violate ${rule} prevent a rollback until they are corrected.`;
  for (const preview of [previewRollback(rollback(older, newer)), offerRollback("older", rollback(older, newer))])
    expect(preview).toMatchObject({ possible: true, sentence: expect.stringContaining(condition) });
});

test("a rollback names every protection that it gives up", () => {
  expect(previewRollback(rollback(plain(1), versionWith(2, { immutable: ["code"] }, strict))).sentence).toBe(
    'A rollback gives up protections of version 2 (object show: the invariant "fair" is no longer checked; object show: "code" is no longer immutable).',
  );
});

test("a rollback says which objects the older version cannot create", () => {
  expect(previewRollback(rollback(plain(1), versionWith(2, { deletable: true }))).sentence).toBe(
    "Version 1 cannot create show objects again that were deleted.",
  );
});

test("a rollback between versions with the same rules has no conditions", () => {
  const [older, newer] = [versionWith(1, { noOverlap }, strict), versionWith(2, { noOverlap }, strict)];
  expect(previewRollback(rollback(older, newer))).toEqual({ possible: true, sentence: "" });
});

test("a rollback that gives up nothing needs no consent", () => {
  expect(offerRollback("older", rollback(plain(1), plain(2))).consents).toEqual([]);
});
