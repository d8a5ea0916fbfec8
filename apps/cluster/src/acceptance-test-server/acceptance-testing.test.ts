import { expect, test } from "vitest";
import { type LoadedApplication, sha256 } from "../applications/load-application.ts";
import { confidentialDigests } from "./acceptance-testing.ts";

function version(types: Record<string, string[]>): LoadedApplication {
  const objects = Object.entries(types).map(([type, fields]) => [
    type,
    { type, confidential: fields.map((field) => ({ field })) },
  ]);
  return { contract: { objects: Object.fromEntries(objects) } } as unknown as LoadedApplication;
}

const first = version({ account: ["holder"], note: [] });

test.each([
  ["a new type", { account: ["holder"], note: [], $index: [] }, true],
  ["a removed type", { account: ["holder"] }, true],
  ["a new confidential field", { account: ["holder"], note: ["text"] }, false],
  ["a new type with a confidential field", { account: ["holder"], card: ["number"] }, false],
])("whether a replica's checkpoints stay valid after %s is deployed", (_, types, staysValid) => {
  const [before, after] = [confidentialDigests([first]), confidentialDigests([first, version(types)])];
  expect(before.current === after.current).toBe(staysValid);
});

test("the former digest is that of release 0.1.0", () => {
  expect(confidentialDigests([first]).former).toBe(sha256('[["account",["holder"]],["note",[]]]'));
});
