import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { oldFormats } from "../../legacy/fixtures.test-support.ts";
import { isSameState } from "./checkpoint.ts";
import { readyMember } from "../member.test-support.ts";

/** A checkpoint in format 1, taken after the first two changes of the old journal were verified. */
const FORMAT_1 = join(import.meta.dirname, "fixtures/checkpoint-format-1.json.gz");

test("a checkpoint of format 1 opens, and gives the state that its journal gives", () => {
  const member = readyMember();
  const { journal } = oldFormats;
  member.journal.splice(0, Number.POSITIVE_INFINITY, ...journal.slice(0, -2));
  member.restart();
  const before = member.checkpoint();

  const { through, parts } = JSON.parse(gunzipSync(readFileSync(FORMAT_1)).toString("utf8"));
  member.restartFrom({ through, parts: parts.map((part: string) => new Uint8Array(Buffer.from(part, "base64"))) });
  expect(isSameState(member.checkpoint(), before)).toBe(true);
});
