/** Sends one mail to one address. It stores nothing and retries nothing; the outbox does. */
import { hostname } from "node:os";
import type { ConnectionOptions } from "node:tls";
import { createTransport, type Transporter } from "nodemailer";
import { z } from "zod";
import { clientNameOf } from "./client-name.ts";
import { mailboxOf } from "./mail-address.ts";
import { type MailOutcome, outcomeOf, REPLY_MAX } from "./mail-outcome.ts";

export const mailSettingsSchema = z.object({
  host: z.string().min(1, "expected the name of an SMTP server"),
  port: z.int().min(1).max(65_535).default(587),
  from: z.string().min(3, "expected a sender's address"),
  /** TLS from the first byte (port 465); otherwise STARTTLS is used where the server offers it. */
  secure: z.boolean().default(false),
  /** Refuses to send without TLS. */
  requireTls: z.boolean().default(false),
  /** Never uses STARTTLS, even if the server offers it. */
  withoutTls: z.boolean().optional(),
  /** The name in the server's certificate, if it is not `host`. */
  certificateName: z.string().optional(),
  /** The name in the greeting, for a relay that insists on a certain one. */
  clientName: z.hostname().optional(),
  user: z.string().optional(),
  password: z.string().optional(),
  /** The certificate authority for a server with a private certificate, in PEM form. */
  authorityPem: z.string().optional(),
});
export type MailSettings = z.infer<typeof mailSettingsSchema>;

export interface MailMessage {
  /** The same for every attempt, so that mail clients can drop duplicates. */
  readonly id: string;
  readonly to: string;
  readonly subject: string;
  readonly text: string;
  /** Mails of one incident are shown as one conversation. */
  readonly thread?: string | undefined;
  readonly headers?: Readonly<Record<string, string>> | undefined;
}

/**
 * A server may take ten minutes to acknowledge a mail (RFC 5321, 4.5.3.2.6). A shorter timeout would cause duplicates.
 */
const LIMITS = { connectMs: 15_000, answerMs: 10 * 60_000 } as const;
export type MailLimits = { readonly [Name in keyof typeof LIMITS]: number };
const LOOPBACK = /^(localhost|127\.\d+\.\d+\.\d+|::1)$/i;

function tlsOf({ host, secure, requireTls, user, authorityPem, certificateName }: MailSettings): ConnectionOptions {
  const isLocal = LOOPBACK.test(host);
  const isOptional = !secure && !requireTls && authorityPem === undefined && certificateName === undefined;
  // An attacker who could forge a certificate could also strip STARTTLS (RFC 7435). A password is still never sent to
  // an unverified remote server.
  if (isOptional && (isLocal || user === undefined)) return { rejectUnauthorized: false };
  return {
    ...(authorityPem !== undefined && { ca: authorityPem }),
    ...(certificateName !== undefined && { servername: certificateName }),
    // A relay on this machine has a certificate for its public name.
    ...(certificateName === undefined && isLocal && { checkServerIdentity: () => undefined }),
  };
}

function transportOf(settings: MailSettings, { connectMs, answerMs }: MailLimits): Transporter {
  const { host, port, secure, requireTls, withoutTls = false, user, password } = settings;
  return createTransport({
    host,
    port,
    name: settings.clientName ?? clientNameOf(hostname(), settings.from),
    secure,
    requireTLS: requireTls,
    ignoreTLS: withoutTls,
    // Continues in plain text when the server offers STARTTLS and then refuses it.
    opportunisticTLS: user === undefined,
    connectionTimeout: connectMs,
    greetingTimeout: connectMs,
    socketTimeout: answerMs,
    ...(user === undefined ? {} : { auth: { user, pass: password ?? "" } }),
    tls: tlsOf(settings),
  });
}

/** Logs in and disconnects. Returns the server's or the network's error, or null on success. */
export async function checkMailServer(settings: MailSettings): Promise<string | null> {
  const transport = transportOf(settings, { ...LIMITS, answerMs: LIMITS.connectMs });
  try {
    await transport.verify();
    return null;
  } catch (error) {
    return outcomeOf(error).reply;
  } finally {
    transport.close();
  }
}

export async function sendMail(
  settings: MailSettings,
  message: MailMessage,
  limits: MailLimits = LIMITS,
): Promise<MailOutcome> {
  const transport = transportOf(settings, limits);
  try {
    const { response } = await transport.sendMail({
      from: mailboxOf(settings.from),
      to: mailboxOf(message.to),
      subject: oneLine(message.subject),
      messageId: `<${message.id}@redoubt>`,
      text: message.text,
      headers: { "auto-submitted": "auto-generated", ...message.headers },
      ...(message.thread === undefined ? {} : { references: `<${message.thread}@redoubt>` }),
    });
    return { kind: "sent", reply: String(response).slice(0, REPLY_MAX) };
  } catch (error) {
    return outcomeOf(error);
  } finally {
    transport.close();
  }
}

/** Prevents header injection: a subject can contain text from a request. */
const oneLine = (text: string): string => text.replace(/[\r\n]+/g, " ").slice(0, 300);
