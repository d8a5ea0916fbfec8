import type { DirectoryMessage } from "@redoubt/shared";
import { expect, test } from "vitest";
import { type FencedMessage, ManagerFence } from "./manager-fence.ts";

const [FIRST, SECOND] = ["configuration-manager-1", "configuration-manager-2"];
const KINDS = ["processOrder", "changeMasters", "regulatorConfiguration", "directory", "membership"];

const directory = (manager: string, version: number, managerEpoch?: number): DirectoryMessage => ({
  kind: "directory",
  version,
  peers: [],
  revokedSerials: [],
  manager,
  ...(managerEpoch && { managerEpoch }),
});
const refused = (fence: ManagerFence, sender: string, managerEpoch?: number) =>
  KINDS.filter((kind) => !fence.admits({ kind, managerEpoch } as FencedMessage, sender));

test("a former manager's commands are ignored, and any manager may announce the new primary", () => {
  const fence = new ManagerFence();
  expect(refused(fence, FIRST)).toEqual([]);
  fence.takeDirectory(directory(FIRST, 1));
  expect(refused(fence, FIRST)).toEqual([]);
  fence.takeDirectory(directory(SECOND, 2));
  expect(refused(fence, FIRST)).toEqual(["processOrder", "changeMasters", "regulatorConfiguration"]);
});

test("nothing of a lower epoch is accepted, whatever its version and even from the active manager's name", () => {
  const fence = new ManagerFence();
  expect(fence.takeDirectory(directory(FIRST, 900, 5))).toBe(true);
  expect(fence.takeDirectory(directory(SECOND, 100, 6))).toBe(true);
  expect(fence.takeDirectory(directory(FIRST, 901, 5))).toBe(false);
  expect(refused(fence, FIRST, 5)).toEqual(KINDS);
  expect(refused(fence, SECOND, 5)).toEqual(KINDS);
  expect(refused(fence, SECOND, 6)).toEqual([]);
});

test("a cluster that is restored onto one host obeys its manager without a lease", () => {
  const fence = new ManagerFence();
  fence.takeDirectory(directory(SECOND, 100, 6));
  expect(fence.takeDirectory(directory(FIRST, 101))).toBe(true);
  expect(refused(fence, FIRST)).toEqual([]);
});
