import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { hostname } from "node:os";
import {
  checkMailServer,
  clientNameOf,
  type Outcome,
  mailboxSchema,
  mailSettingsSchema,
  sendMail,
} from "@redoubt/delivery";
import { SMTPServer, type SMTPServerOptions } from "smtp-server";
import { afterEach, describe, expect, test } from "vitest";
import { hasExim, startExim } from "../../../adapters/testing/debian-exim.ts";
import { waitUntil } from "../../../adapters/testing/wait.ts";
import { writeCertificate } from "../../../traffic-regulator/http/certificate.test-support.ts";

const ends: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const end of ends.splice(0)) await end();
});

interface Received {
  to: string[];
  text: string;
}

type Stage = "greeting" | "sender" | "recipient" | "content";
/** The server's error reply at each stage, such as `550 5.1.1 nobody here`; other stages succeed. */
type Refusals = Partial<Record<Stage, string>>;

interface Listening {
  port: number;
  received: Received[];
}

async function listen(refusals: Refusals = {}, options: SMTPServerOptions = {}): Promise<Listening> {
  const received: Received[] = [];
  const refusal = (stage: Stage): Error | undefined => {
    const [, code, text] = /^(\d+) (.*)$/.exec(refusals[stage] ?? "") ?? [];
    return code === undefined ? undefined : Object.assign(new Error(text), { responseCode: Number(code) });
  };
  const server = new SMTPServer({
    authOptional: true,
    allowInsecureAuth: true,
    disabledCommands: ["STARTTLS"],
    onAuth: (_auth, _session, done) => done(Object.assign(new Error("wrong password"), { responseCode: 535 })),
    onConnect: (_session, done) => done(refusal("greeting")),
    onMailFrom: (_address, _session, done) => done(refusal("sender")),
    onRcptTo: (_address, _session, done) => done(refusal("recipient")),
    onData(stream, session, done) {
      void stream.toArray().then((chunks) => {
        received.push({
          to: session.envelope.rcptTo.map(({ address }) => address),
          text: Buffer.concat(chunks).toString("utf8"),
        });
        done(refusal("content"));
      });
    },
    ...options,
  });
  server.on("error", () => undefined);
  server.listen(0, "127.0.0.1");
  await once(server.server, "listening");
  ends.push(() => new Promise((resolve) => server.close(() => resolve())));
  return { port: (server.server.address() as AddressInfo).port, received };
}

const settingsOf = (port: number) => mailSettingsSchema.parse({ host: "127.0.0.1", port, from: "redoubt@example.org" });
const mail = { id: "delivery-1", to: "ada@example.org", subject: "An alert", text: "something happened\n" };
const send = (port: number, subject = mail.subject): Promise<Outcome> =>
  sendMail(settingsOf(port), { ...mail, subject });

describe("a mail", () => {
  test("that the server accepts is sent, with the server's reply and a stable message id", async () => {
    const { port, received } = await listen();
    expect(await send(port)).toMatchObject({ kind: "sent", reply: expect.stringContaining("250") });
    await send(port);
    expect(received[0]?.to).toEqual(["ada@example.org"]);
    expect(received[0]?.text).toContain("something happened");
    expect(received[0]?.text).toContain("Auto-Submitted: auto-generated");
    const names = received.map(({ text }) => /^Message-ID: (.*)$/m.exec(text)?.[1]);
    expect(names).toEqual(["<delivery-1@example.org>", "<delivery-1@example.org>"]);
  });

  const retry = { kind: "retry" };
  const failed = { kind: "failed", refused: false };
  const silenced = { kind: "failed", refused: true };
  test.each<[Stage, string, object]>([
    ["greeting", "451 come back later", retry],
    ["sender", "451 come back later", retry],
    ["recipient", "451 4.7.1 greylisted", retry],
    ["content", "451 come back later", retry],
    ["greeting", "550 not from there", retry],
    ["sender", "550 5.1.8 no such sender", retry],
    ["recipient", "550 5.1.8 no such sender", retry],
    ["recipient", "550 5.7.1 relaying denied", retry],
    ["recipient", "550 no", retry],
    ["recipient", "550 5.1.0 <from@example.org>: Sender address rejected", retry],
    ["recipient", "550 5.1.1 <from@example.org>: Sender address rejected: User unknown", retry],
    ["recipient", "550 relay not permitted", retry],
    ["recipient", "530 Authentication required", retry],
    ["recipient", "552 5.2.2 mailbox full", retry],
    ["recipient", "550 5.1.1 <sender@example.org>: User unknown in relay recipient table", silenced],
    ["content", "554 blocked by policy", retry],
    ["recipient", "550 5.1.1 nobody of that name", silenced],
    ["content", "550 5.6.0 cannot read this", failed],
    ["content", "550 5.7.26 sender is not authenticated", retry],
  ])("whose %s is answered “%s” has the outcome %o", async (stage, answer, expected) => {
    const { port } = await listen({ [stage]: answer });
    expect(await send(port)).toMatchObject({ ...expected, reply: expect.stringContaining(answer.slice(0, 3)) });
  });

  test.each<[Stage, string, boolean]>([
    ["content", "432 4.3.2 Concurrent connections limit exceeded", true],
    ["content", "432 4.3.2 STOREDRV.ClientSubmit", true],
    ["greeting", "421 4.7.0 Error: too many connections from 192.0.2.1", true],
    ["content", "454 Throttling failure: Maximum sending rate exceeded", true],
    ["content", "421 4.4.2 Message submission rate for this client has exceeded the configured limit", true],
    ["recipient", "451 4.7.500 Server busy. Please try again later", true],
    ["greeting", "421 4.7.0 Try again later, closing connection. (EHLO)", true],
    ["recipient", "450 4.7.1 Greylisted, try again later", false],
    ["recipient", "450 4.2.1 this user receives too many mails", false],
    ["greeting", "421 4.3.2 shutting down", false],
    ["content", "554 5.2.0 daily limit exceeded", false],
  ])("whose %s is answered “%s” is throttled: %s", async (stage, answer, isThrottled) => {
    const outcome = await send((await listen({ [stage]: answer })).port);
    expect(outcome).toEqual({ kind: "retry", reply: answer, ...(isThrottled && { isThrottled }) });
  });

  test("gets a sentence when the server does not fit the security setting", async () => {
    const { port, received } = await listen();
    const required = { ...settingsOf(port), requireTls: true };
    expect(await checkMailServer(required)).toMatch(/^The mail server does not offer STARTTLS on this port\./);
    expect(await sendMail(required, mail)).toEqual({ kind: "retry", reply: await checkMailServer(required) });
    expect(await checkMailServer({ ...settingsOf(port), secure: true })).toContain("does not use implicit TLS");
    const implicit = settingsOf((await listen({}, { secure: true })).port);
    expect((await sendMail(implicit, mail, { connectMs: 200 })).reply).toContain("If this port uses implicit TLS");
    expect(received).toEqual([]);
  });

  test("is retried when the server refuses the login, since settings can be corrected", async () => {
    const { port } = await listen();
    const wrong = { ...settingsOf(port), user: "redoubt", password: "wrong" };
    expect(await sendMail(wrong, mail)).toMatchObject({ kind: "retry", reply: expect.stringContaining("535") });
    expect(await checkMailServer(wrong)).toContain("535");
    expect(await checkMailServer(settingsOf(port))).toBeNull();
  });

  test("is sent once when the server's acknowledgement takes longer than the greeting timeout", async () => {
    const limits = { connectMs: 200, answerMs: 60_000 };
    const silent = createServer().listen(0, "127.0.0.1");
    await once(silent, "listening");
    ends.push(async () => void silent.close());
    let gaveUp: Promise<Outcome> | undefined;
    const { port } = await listen(
      {},
      {
        onData(stream, _session, done) {
          stream.resume();
          // Wait until another send has timed out on a server that never greets.
          gaveUp = sendMail(settingsOf((silent.address() as AddressInfo).port), mail, limits);
          void gaveUp.then(() => done());
        },
      },
    );
    expect(await sendMail(settingsOf(port), mail, limits)).toMatchObject({ kind: "sent" });
    expect(await gaveUp).toMatchObject({ kind: "retry" });
  });

  test("is not sent to a server with an expired certificate, and the reason is reported", async () => {
    const files = await writeCertificate("localhost", { endsAt: Date.now() - 1_000 });
    const [cert, key] = [readFileSync(files.certificate, "utf8"), readFileSync(files.key, "utf8")];
    const { port, received } = await listen({}, { secure: true, key, cert });
    const settings = { ...settingsOf(port), host: "localhost", secure: true, authorityPem: cert };
    expect(await sendMail(settings, mail)).toMatchObject({ kind: "retry", reply: expect.stringContaining("expired") });
    expect(received).toEqual([]);
  });

  test("is retried when the server is unreachable", async () => {
    const { port } = await listen();
    await ends.pop()?.();
    expect(await send(port)).toMatchObject({ kind: "retry" });
  });

  test("is safe from header injection by text from a request", async () => {
    const { port, received } = await listen();
    await send(port, "Alert\r\nBcc: eve@example.org");
    expect(received[0]?.to).toEqual(["ada@example.org"]);
    expect(received[0]?.text).not.toMatch(/^Bcc:/m);
  });
});

describe("a local relay", () => {
  async function listenWithCertificate(): Promise<Listening & { cert: string; secured: boolean[] }> {
    const files = await writeCertificate("mail.example.org");
    const [cert, key] = [readFileSync(files.certificate, "utf8"), readFileSync(files.key, "utf8")];
    const secured: boolean[] = [];
    const onMailFrom: SMTPServerOptions["onMailFrom"] = (_address, session, done) => {
      secured.push(session.secure);
      done();
    };
    return { ...(await listen({}, { key, cert, disabledCommands: [], onMailFrom })), cert, secured };
  }

  test("with a self-signed certificate gets mail over opportunistic TLS, or without TLS", async () => {
    const { port, secured } = await listenWithCertificate();
    expect(await send(port)).toMatchObject({ kind: "sent" });
    expect(await sendMail({ ...settingsOf(port), withoutTls: true }, mail)).toMatchObject({ kind: "sent" });
    expect(secured).toEqual([true, false]);
  });

  test("must have a trusted certificate when STARTTLS is required, with the configured name if there is one", async () => {
    const { port, cert } = await listenWithCertificate();
    const required = { ...settingsOf(port), requireTls: true };
    const trusted = { ...required, authorityPem: cert };
    expect(await checkMailServer(required)).toMatch(/self.signed/);
    expect(await checkMailServer(trusted)).toBeNull();
    expect(await checkMailServer({ ...trusted, certificateName: "mail.example.org" })).toBeNull();
    expect(await checkMailServer({ ...trusted, certificateName: "other.example.org" })).toContain("does not match");
  });
});

describe("an address", () => {
  test.each([
    ["root@localhost", "root@localhost"],
    ["ops+redoubt=1@[127.0.0.1]", "ops+redoubt=1@[127.0.0.1]"],
    ["jörg@bücher.example", "jörg@bücher.example"],
    ["Doe, Jane <jane@example.org>", "jane@example.org"],
  ])("such as %s is accepted, as sender and as recipient", async (given, address) => {
    const { port, received } = await listen();
    const mailbox = mailboxSchema.parse(given);
    const outcome = await sendMail({ ...settingsOf(port), from: mailbox }, { ...mail, to: mailbox });
    expect(outcome).toMatchObject({ kind: "sent" });
    expect(received[0]?.to).toEqual([address]);
  });

  test("of the sender keeps its display name", async () => {
    const { port, received } = await listen();
    await sendMail({ ...settingsOf(port), from: '"Redoubt alerts" <root@localhost>' }, mail);
    expect(received[0]?.text).toMatch(/^From: "?Redoubt alerts"? <root@localhost>/m);
  });

  test.each(["ada", "a@b, c@d", "a@b\r\nBcc: c@d", "Ada <a@b> <c@d>", "a b@c", "a@b..c"])("%j is refused", (given) => {
    expect(mailboxSchema.safeParse(given).error?.issues[0]?.message).toContain("expected an e-mail address");
  });

  test.each([".ada@example.org", "ada\u200b@example.org", "ada@⑴.org"])(
    "%j, which the mail library refuses, is refused and never retried",
    async (to) => {
      expect(mailboxSchema.safeParse(to).success).toBe(false);
      const outcome = await sendMail(settingsOf((await listen()).port), { ...mail, to });
      expect(outcome).toMatchObject({ kind: "failed", refused: true });
    },
  );
});

test("Debian's exim4 delivers a mail, and an unknown recipient is told apart from a relay rule", async ({ skip }) => {
  if (!hasExim()) return skip("Debian's exim4 is not installed (apt install exim4), or this is not root");
  const server = await startExim("ada");
  ends.push(() => server.stop());
  expect(await send(server.port)).toMatchObject({ kind: "sent", reply: expect.stringContaining("250 OK") });
  await waitUntil(() => server.mails().length === 1, "the mail");
  expect(server.mails()[0]).toContain("something happened");
  const to = (address: string) => sendMail(settingsOf(server.port), { ...mail, to: address });
  expect(await to("eve@example.org")).toMatchObject({ kind: "failed", refused: true });
  expect(await to("ada@elsewhere.example")).toMatchObject({ kind: "retry" });
  return undefined;
});

describe("the name in the greeting", () => {
  test.each([
    ["mail.example.net", "shop@example.org", "mail.example.net"],
    ["redoubt-manager-1", "Shop <shop@Bücher.example>", "xn--bcher-kva.example"],
    ["localhost.localdomain", "shop@example.org", "example.org"],
    ["10.0.0.7", "shop@example.org", "example.org"],
    ["redoubt-manager-1", "root@localhost", "redoubt-manager-1"],
    ["localhost", "root@[127.0.0.1]", "redoubt.invalid"],
  ])("on %s for %s is %s", (host, from, name) => {
    expect(clientNameOf(host, from)).toBe(name);
  });

  test("reaches the server, and can be set", async () => {
    const names: string[] = [];
    const { port } = await listen(
      {},
      { onMailFrom: (_address, session, done) => done(void names.push(session.hostNameAppearsAs)) },
    );
    await send(port);
    await sendMail({ ...settingsOf(port), clientName: "gate.example.org" }, mail);
    expect(names).toEqual([clientNameOf(hostname(), "redoubt@example.org").toLowerCase(), "gate.example.org"]);
  });
});
