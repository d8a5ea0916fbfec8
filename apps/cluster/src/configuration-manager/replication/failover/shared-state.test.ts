import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { useScratch } from "../../../adapters/testing/scratch.test-support.ts";
import { MemoryFile } from "../../storage/memory.ts";
import { StateSeal, StateWriter } from "./sealed-state.ts";
import { SharedFiles } from "./shared-files.ts";

const seal = new StateSeal("membership key");
const scratch = useScratch();

test("sealed state is unreadable, and opens only under its own name and key", () => {
  const sealed = seal.seal("files", "a password");
  expect([sealed.includes("password"), seal.open("files", sealed)]).toEqual([false, "a password"]);
  expect(() => seal.open("memory", sealed)).toThrow(/damaged or belongs to another cluster/);
  expect(() => new StateSeal("other").open("files", sealed)).toThrow(/another cluster/);
});

test("messages wait, in order, until the state before them is committed, also across a failed save", async () => {
  const events: string[] = [];
  let failures = 1;
  const save = async (name: string, _epoch: number, _revision: number, content: Buffer): Promise<void> => {
    if (failures-- > 0) throw new Error("connection lost");
    events.push(`saved ${seal.open(name, content)}`);
  };
  const writer = new StateWriter({ name: "memory", epoch: 1, store: { save }, seal, onFailure: expect.unreachable });
  writer.afterSave(() => events.push("sent 0"));
  for (const text of ["1", "2"]) {
    writer.save(text);
    writer.afterSave(() => events.push(`sent ${text}`));
  }
  await writer.saved();
  expect(events).toEqual(["sent 0", "saved 2", "sent 1", "sent 2"]);
});

test("the memory moves from the file into the database, and a copy left by a former term is never used", () => {
  let stored: string | undefined;
  const writer = {
    save: (text: string): void => {
      stored = text;
    },
    saved: async () => undefined,
  };
  const open = () => new MemoryFile(scratch.path, { epoch: 1, stored, writer });
  const write = (memory: MemoryFile, directoryVersion: number): void => {
    memory.value.directoryVersion = directoryVersion;
    memory.write();
  };
  write(new MemoryFile(scratch.path), 10);
  expect(open().value.directoryVersion).toBe(10);
  write(open(), 11);
  const committed = stored;
  write(open(), 12);
  stored = committed;
  expect(open().value.directoryVersion).toBe(11);
  write(new MemoryFile(scratch.path), 13);
  expect(open().value.directoryVersion).toBe(13);
});

test("a backup's files follow the active manager's, but an edit by hand survives while the database has nothing new", () => {
  const [active, backup] = ["active", "backup"].map((name) => {
    const data = join(scratch.path, name);
    mkdirSync(join(data, "secrets"), { recursive: true });
    return { files: new SharedFiles(data, data), mail: join(data, "secrets", "smtp.json") };
  });
  if (!active || !backup) return expect.unreachable();
  writeFileSync(active.mail, "first");
  backup.files.apply(active.files.read());
  expect([readFileSync(backup.mail, "utf8"), statSync(backup.mail).mode & 0o777]).toEqual(["first", 0o600]);
  writeFileSync(backup.mail, "edited");
  backup.files.apply(active.files.read());
  expect(readFileSync(backup.mail, "utf8")).toBe("edited");
  rmSync(active.mail);
  backup.files.apply(active.files.read());
  expect(existsSync(backup.mail)).toBe(false);
});
