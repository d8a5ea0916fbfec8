import { type CodeMail, type MailPayload, readCode } from "@redoubt/application/internal";
import { expect, test, vi } from "vitest";
import { codeSigner, deriveUserKeys } from "../../traffic-regulator/end-users/user-keys.ts";
import { CodeMails } from "./code-mails.ts";

const keys = deriveUserKeys("the key of this test");
const readKeys = () => keys;
const mailOf = (user: string, expiresAt = Date.now() + 3_600_000): CodeMail => ({
  to: "ada@example.org",
  subject: "Reset",
  text: "{code}",
  code: { purpose: "reset", user, nonce: "0123456789abcdef", expiresAt },
});
const sending = () => vi.fn(async (_mail: MailPayload) => ({ kind: "sent" }) as const);

test("the mail has a code that the regulator accepts, and an expired one is not sent", async () => {
  const [mails, send, mail] = [new CodeMails({ readKeys }), sending(), mailOf("ada")];
  for (const each of [mail, mailOf("ada", 1)]) await mails.send(each, send);
  expect(send.mock.calls.map(([{ text }]) => readCode(text, "reset", 0, codeSigner(keys)))).toEqual([mail.code]);
});

test("an address that is registered again and again gets only a few mails", async () => {
  const [mails, send] = [new CodeMails({ readKeys }), sending()];
  for (let count = 0; count < 50; count++) await mails.send(mailOf(`user-${count}`), send);
  expect(send).toHaveBeenCalledTimes(6);
});

test("an error that quotes the code is stored without its signature", async () => {
  const outcome = await new CodeMails({ readKeys }).send(mailOf("ada"), async ({ text }) => ({
    kind: "failed",
    reply: `554 ${text}`,
  }));
  expect(outcome).toEqual({ kind: "failed", reply: expect.stringMatching(/^554 ada\.…\.\w+\.…$/) });
});

test("only development mode prints a mail", () => {
  const print = vi.fn();
  expect([
    new CodeMails({ readKeys }).print(mailOf("ada")),
    new CodeMails({ readKeys, print }).print(mailOf("ada")),
  ]).toEqual([false, true]);
  expect(print).toHaveBeenCalledOnce();
});
