/** The service on docs/develop/data.md runs as it is shown. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { TestKit } from "../../test-kit/cluster/test-kit.ts";

const root = join(import.meta.dirname, "..", "..", "..", "..", "..");

test("the notes service adds, refuses, pages and deletes", async () => {
  // Inside the checkout, so that its imports resolve.
  mkdirSync(join(root, ".turbo"), { recursive: true });
  const folder = mkdtempSync(join(root, ".turbo", "data-page-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const page = readFileSync(join(root, "docs", "develop/data.md"), "utf8");
  for (const [, file = "", code = ""] of page.matchAll(/```ts\n\/\/ (\w+\.ts)\n(.*?)```/gs))
    writeFileSync(join(folder, file), code.replaceAll('"redoubt/', '"@redoubt/'));
  const load = async (file: string) => (await import(join(folder, file))).default;
  const kit = new TestKit({
    contract: await load("contract.ts"),
    acceptance: await load("acceptance.ts"),
  });
  const call = async (operation: string, input: object, now = 0) => {
    const { outcome, reply } = await kit.run(operation, input, { now });
    expect(outcome).toEqual({ pass: true });
    return reply;
  };

  for (let at = 1; at <= 21; at++) await call("add", { title: `Note ${at}`, topic: "a" }, at);
  expect((await call("add", { title: "Note 1", topic: "b" })).status).toBe(409);
  const first = (await call("list", { topic: "a" })).body as { total: number; next: string };
  expect(first.total).toBe(21);
  expect((await call("list", { cursor: first.next })).body).toMatchObject({ notes: [{ title: "Note 1" }], next: null });
  await call("clear", { topic: "a" });
  expect((await call("list", {})).body).toEqual({ notes: [], total: 0, next: null });
});
