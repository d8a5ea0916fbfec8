import { expect, test } from "vitest";
import type { ChangeRecord } from "../change.ts";
import { mayAffectErasure } from "./deletions.ts";

test.each([
  ["leave", "user/1", "null", true],
  ["leave", "user/1", "999999:null", true],
  ["leave", "$credential/1", "null", true],
  ["ban", "$credential/oidc~1", '{"verifier":"disabled:"}', true],
  ["$repair", "user/1", '{"id":1}', true],
  ["rename", "user/1", '"null"', false],
  ["rename", "$unique/user.email/1", "null", false],
  ["$outbox-done", "$effect/1", "null", false],
])("%s writing %s as %s matters to erasure: %s", (operation, object, bytes, expected) => {
  const record = { ticket: { body: { operation } }, writes: [{ object, bytes }] };
  expect(mayAffectErasure(record as unknown as ChangeRecord)).toBe(expected);
});
