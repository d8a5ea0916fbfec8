import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { ManagerDatabase } from "../../storage/database.ts";
import { MailServer } from "./mail-server.ts";
import { MAILBOX_MAILS_MAX, Mailbox } from "./mailbox.ts";

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "mailbox-"));
});
afterEach(() => rmSync(folder, { recursive: true }));

const mail = (id: string, text = "Hello") => ({ id, to: "ada@example.org", subject: "A subject", text });
const withoutSettings = { persistently: async () => undefined } as unknown as ManagerDatabase;

test("it keeps the newest mails across a restart, each once and at a limited length", () => {
  const mailbox = new Mailbox(folder);
  for (let number = 0; number <= MAILBOX_MAILS_MAX; number++) mailbox.keep(mail(String(number)));
  mailbox.keep(mail("7", "x".repeat(1_000_000)));
  const kept = new Mailbox(folder).list();
  expect(new Set(kept.map(({ id }) => id)).size).toBe(MAILBOX_MAILS_MAX);
  expect([kept[0]?.id, kept[0]?.text.length, kept.at(-1)?.id]).toEqual(["7", 10_000, "1"]);
});

test("a damaged file is replaced, and a mail that cannot be stored is retried", () => {
  const [mailbox, file] = [new Mailbox(folder), join(folder, "mailbox.json")];
  writeFileSync(file, "[{");
  expect(mailbox.keep(mail("1")).kind).toBe("sent");
  expect(mailbox.list()).toHaveLength(1);
  rmSync(file);
  mkdirSync(file);
  expect(mailbox.keep(mail("2"))).toMatchObject({ kind: "retry", reply: expect.stringContaining("cannot be written") });
});

test("it takes mail only while no mail server is set, also not for a broken one", async () => {
  const mailbox = new Mailbox(folder);
  const server = new MailServer(withoutSettings, folder, undefined, mailbox);
  expect((await new MailServer(withoutSettings, folder).send(mail("1"))).kind).toBe("retry");
  expect((await server.send(mail("2"))).kind).toBe("sent");
  writeFileSync(join(folder, "smtp.json"), "{}");
  expect((await server.send(mail("3"))).kind).toBe("retry");
  expect(mailbox.list().map(({ id }) => id)).toEqual(["2"]);
});
