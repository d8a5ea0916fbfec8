import { expect, test } from "vitest";
import { isVoid } from "./server-process.ts";

test("a former manager's commands are ignored, and any manager may announce the new primary", () => {
  const kinds = ["processOrder", "changeMasters", "regulatorConfiguration", "directory", "membership"] as const;
  const voidOf = (sender: string, manager: string | undefined) => kinds.filter((kind) => isVoid(kind, sender, manager));
  expect(voidOf("configuration-manager-1", undefined)).toEqual([]);
  expect(voidOf("configuration-manager-1", "configuration-manager-1")).toEqual([]);
  expect(voidOf("configuration-manager-1", "configuration-manager-2")).toEqual([
    "processOrder",
    "changeMasters",
    "regulatorConfiguration",
  ]);
});
