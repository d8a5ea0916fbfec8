import { expect, test } from "vitest";
import { configurationOf, Stage } from "../stage.test-support.ts";

test("after a restore, a key that the journalled configuration knows is never accepted", () => {
  const stage = new Stage({ version: 7 }, { configurationVersionMin: 8 });
  expect(stage.status(stage.admit("alice", { object: "a" }))).toBe(503);
  stage.message("configuration-manager-1", configurationOf({ version: 8, clients: [] }));
  expect(stage.status(stage.admit("alice", { object: "a" }))).toBe(401);
});
