import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Session } from "./session.mjs";

test("closing stops a system that is still starting, and starts no other", async () => {
  const folder = mkdtempSync(join(tmpdir(), "redoubt-session-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const session = new Session(folder, 0);
  const events: string[] = [];
  const start = (name: string) => async () => {
    await Promise.resolve();
    void session.close();
    events.push(`${name} started`);
    return { stop: async () => void events.push(`${name} stopped`) } as never;
  };
  const starts = { first: start("first"), second: start("second") };
  await expect(session.start("part", { folder, computes: false }, starts)).rejects.toThrow("interrupted");
  await session.close();
  expect(events).toEqual(["first started", "first stopped"]);
});
