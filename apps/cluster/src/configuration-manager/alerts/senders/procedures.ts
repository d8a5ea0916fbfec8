/** Settings for outgoing messages, and the console address that their links use. */
import { isIPv6 } from "node:net";
import {
  mailboxSchema,
  oauthChangeSchema,
  replyCode,
  smsSettingsSchema,
  xmppAddress,
  xmppSettingsSchema,
} from "@redoubt/delivery";
import { z } from "zod";
import { AdministrationError } from "../../api/actor.ts";
import { isAllowed } from "../../api/permissions.ts";
import { queryOf, type Route } from "../../api/server.ts";
import { change, read } from "../../api/trpc.ts";
import type { ConsoleAddress } from "./console-address.ts";
import type { MailServer } from "./mail-server.ts";
import type { SmsSender } from "./sms-sender.ts";
import { mailSecurities, type Senders } from "./types.ts";
import type { XmppSender } from "./xmpp-sender.ts";

/** The console uses absolute paths, so it must be served at the root of its origin. */
const isOrigin = (url: string): boolean => {
  const { username, password, pathname, search, hash } = new URL(url);
  return `${username}${password}${search}${hash}` === "" && pathname === "/";
};
const networkInput = z.union([z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()], {
  error: "expected an address or a network, such as 10.0.0.1 or 10.0.0.0/8",
});
/** Omitted fields are unchanged. */
const consoleInput = z.object({
  url: z
    .url({ protocol: /^https?$/, error: "expected an address such as https://redoubt.example.org" })
    .max(300)
    .refine((url) => !URL.canParse(url) || isOrigin(url), "expected an address without path, query or password")
    .nullable()
    .optional(),
  trustedProxies: z.array(networkInput).max(100, "expected at most 100 proxies").optional(),
});

const passwordInput = z.string().min(1).max(1_000, "expected at most 1000 characters").optional();
const PEM = /^-----BEGIN CERTIFICATE-----[\s\S]+-----END CERTIFICATE-----$/;
const hostInput = z
  .string()
  .trim()
  .overwrite((host) => host.replace(/^\[(.*)\]$/, "$1"))
  .refine((host) => /^[^\s/:@]{1,253}$/.test(host) || isIPv6(host), "expected a host name such as mail.example.org");
const mailInput = z.object({
  host: hostInput,
  port: z.int("expected a port").min(1, "expected a port").max(65_535, "expected a port up to 65535"),
  security: z.enum(mailSecurities),
  from: mailboxSchema,
  user: z.string().trim().min(1).max(254).nullable(),
  authorityPem: z.string().trim().max(50_000).regex(PEM, "expected a certificate in PEM").nullable(),
  certificateName: hostInput.optional(),
  password: passwordInput,
  oauth: oauthChangeSchema.optional(),
});
const xmppInput = z.object({
  account: xmppAddress,
  server: xmppSettingsSchema.shape.server.unwrap().nullable(),
  password: passwordInput,
});

interface SenderSettings {
  readonly mail: MailServer;
  readonly xmpp: XmppSender;
  readonly sms: SmsSender;
  show(): Promise<Senders>;
}

/** A server's reply may quote a recipient, and a gateway's URL and body may hold its key. */
function forEverybody({ mail, xmpp, sms, ...others }: Senders): Senders {
  const coded = <Sender extends { problem: string | null }>(sender: Sender | null) =>
    sender && { ...sender, problem: sender.problem && replyCode(sender.problem) };
  const gateway = sms && { ...sms, url: URL.canParse(sms.url) ? new URL(sms.url).origin : "", body: "" };
  return { ...others, mail: coded(mail), xmpp: coded(xmpp), sms: coded(gateway) };
}

export const senderProcedures = (
  consoleAddress: ConsoleAddress,
  senders: SenderSettings,
  retryNow: (channel: "email" | "xmpp" | "sms") => Promise<unknown>,
) => ({
  console: read("metadata.read").query(() => consoleAddress.show()),
  nameConsole: change("alert.configure", consoleInput, ({ url }) => ({
    subject: url === undefined ? "trusted proxies" : (url ?? "this machine"),
  })).mutation(({ ctx, input }) => consoleAddress.set(input.url, ctx.actor, input.trustedProxies)),
  show: read("metadata.read").query(async ({ ctx }) => {
    const shown = await senders.show();
    return isAllowed(ctx.actor.role, "alert.configure") ? shown : forEverybody(shown);
  }),
  mailbox: read("mailbox.read").query(() => {
    const { mailbox } = senders.mail;
    if (mailbox === undefined) throw new AdministrationError("refused", "A production cluster has no mailbox.");
    return mailbox.list();
  }),
  setMail: change("alert.configure", mailInput.nullable(), (server) => ({
    subject: server?.host ?? "no mail server",
  })).mutation(async ({ input }) => {
    await senders.mail.set(input);
    await retryNow("email");
    return senders.show();
  }),
  setXmpp: change("alert.configure", xmppInput.nullable(), (sender) => ({
    subject: sender?.account ?? "no XMPP account",
  })).mutation(async ({ input }) => {
    await senders.xmpp.set(input);
    await retryNow("xmpp");
    return senders.show();
  }),
  setSms: change("alert.configure", smsSettingsSchema.nullable(), (gateway) => ({
    subject: gateway === null ? "no SMS gateway" : new URL(gateway.url).host,
  })).mutation(async ({ input }) => {
    senders.sms.set(input);
    await retryNow("sms");
    return senders.show();
  }),
});

/** The manager calls this through the console's public address, to check that the address leads here. */
export const reachedRoute = (consoleAddress: ConsoleAddress): Route => ({
  path: "/reached",
  serve: async (request, response) =>
    response.end(`{"reached":${consoleAddress.arrived(queryOf(request).get("by") ?? "")}}`),
});
