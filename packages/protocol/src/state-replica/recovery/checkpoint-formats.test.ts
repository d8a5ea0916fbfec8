import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { genesisOrder, order, slot, ToyHolder, verified } from "../../testing/toy.test-support.ts";
import { isSameState } from "./checkpoint.ts";
import { readyMember } from "../member.test-support.ts";

/** A checkpoint in format 1 of the same two changes as below. */
const FORMAT_1 = join(import.meta.dirname, "fixtures/checkpoint-format-1.json.gz");

test("a checkpoint of format 1 opens, and gives the state that its journal gives", () => {
  const holder = new ToyHolder();
  const deposit = (key: string) => order({ to: 1, amount: 1 }, { operation: "deposit", key });
  const [genesis, first] = [
    holder.change(genesisOrder(["account/1"]), { "account/1": 100 }),
    holder.change(deposit("a"), { "account/1": 101 }),
  ];
  const member = readyMember();
  for (const change of [genesis, first]) member.change(change);
  member.decide(slot(4, verified(genesis)), slot(5, verified(first)));
  const before = member.checkpoint();

  const { through, parts } = JSON.parse(gunzipSync(readFileSync(FORMAT_1)).toString("utf8"));
  member.restartFrom({ through, parts: parts.map((part: string) => new Uint8Array(Buffer.from(part, "base64"))) });
  expect(isSameState(member.checkpoint(), before)).toBe(true);
});
