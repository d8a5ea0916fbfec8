/** Settings for outgoing messages, and the console address that their links use. */
import { isIPv6 } from "node:net";
import { z } from "zod";
import { mailboxSchema } from "../../adapters/mail/index.ts";
import { smsSettingsSchema } from "../../adapters/sms/index.ts";
import { xmppAddress, xmppSettingsSchema } from "../../adapters/xmpp/index.ts";
import { mailSecurities } from "./types.ts";
import { change, read, router } from "../api/trpc.ts";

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
});
const xmppInput = z.object({
  account: xmppAddress,
  server: xmppSettingsSchema.shape.server.unwrap().nullable(),
  password: passwordInput,
});

export const senderProcedures = router({
  console: read("metadata.read").query(({ ctx }) => ctx.port.consoleAddress.show()),
  nameConsole: change("alert.configure", consoleInput, ({ url }) => ({
    subject: url === undefined ? "trusted proxies" : (url ?? "this machine"),
  })).mutation(({ ctx, input }) => ctx.port.consoleAddress.set(input.url, ctx.actor, input.trustedProxies)),
  show: read("metadata.read").query(({ ctx }) => ctx.port.senders.show()),
  setMail: change("alert.configure", mailInput.nullable(), (server) => ({
    subject: server?.host ?? "no mail server",
  })).mutation(async ({ ctx, input }) => {
    await ctx.port.senders.mail.set(input);
    await ctx.port.alerts.retryNow("email");
    return ctx.port.senders.show();
  }),
  setXmpp: change("alert.configure", xmppInput.nullable(), (sender) => ({
    subject: sender?.account ?? "no XMPP account",
  })).mutation(async ({ ctx, input }) => {
    await ctx.port.senders.xmpp.set(input);
    await ctx.port.alerts.retryNow("xmpp");
    return ctx.port.senders.show();
  }),
  setSms: change("alert.configure", smsSettingsSchema.nullable(), (gateway) => ({
    subject: gateway === null ? "no SMS gateway" : new URL(gateway.url).host,
  })).mutation(async ({ ctx, input }) => {
    ctx.port.senders.sms.set(input);
    await ctx.port.alerts.retryNow("sms");
    return ctx.port.senders.show();
  }),
});
