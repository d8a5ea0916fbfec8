import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { tryWrite } from "../../../adapters/disk/file-systems.ts";
import { temporaryDirectory } from "../../../adapters/testing/temporary-directory.ts";
import { dataLayout } from "../../../runtime/data-layout.ts";
import { Disks } from "./disks.ts";

test("a database folder that cannot be read does not stop the check", async () => {
  const scratch = temporaryDirectory();
  onTestFinished(() => scratch.remove());
  mkdirSync(join(dataLayout(scratch.path).postgres("auth"), "location"), { recursive: true });
  const disks = new Disks({ data: scratch.path, registry: { servers: [] } });
  await disks.check();
  expect(disks.status).toHaveLength(1);
});

test.each(["ESTALE", "ENOTCONN"])("%s from a dead mount counts as a fault of the disk", (code) => {
  const write = (): void => {
    throw Object.assign(new Error(code), { code });
  };
  expect(tryWrite(write)).toBe(false);
});
