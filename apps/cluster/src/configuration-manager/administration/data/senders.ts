/** API types for the settings of outgoing messages, and for the console address that their links use. */

export interface ConsoleReach {
  url: string;
  /** Only people on the cluster's machine get there. */
  isLocal: boolean;
  /** Addresses and networks of proxies in front of the console whose X-Forwarded-For is trusted. */
  trustedProxies: string[];
  /** Why the cluster does not reach its console there; null: it does. */
  problem: string | null;
}

/** `starttls`: required; `tls`: implicit TLS; `offered`: opportunistic STARTTLS; `none`: plain text. */
export const mailSecurities = ["starttls", "tls", "offered", "none"] as const;
export type MailSecurity = (typeof mailSecurities)[number];

export interface MailServer {
  host: string;
  port: number;
  security: MailSecurity;
  /** Sender of the mails. */
  from: string;
  user: string | null;
  /** Certificate authority of a server with a certificate of its own. */
  authorityPem: string | null;
  /** The name in the server's certificate, if it is not `host`. */
  certificateName?: string | undefined;
  /** What the server or the network objected last; null: nothing. */
  problem: string | null;
}

/** `password` undefined: the one before holds. */
export type NewMailServer = Omit<MailServer, "problem"> & { password?: string | undefined };

export interface XmppSender {
  account: string;
  /** Where its server listens; null: the DNS says so. */
  server: string | null;
  /** Why it is not logged in; null: it is. */
  problem: string | null;
}

export type NewXmppSender = Omit<XmppSender, "problem"> & { password?: string | undefined };

export interface SmsGateway {
  url: string;
  method: "POST" | "PUT" | "GET";
  /** Template with `{to}` and `{text}` in it: JSON, or form fields. */
  body: string;
  /** Name of the header that proves who sends; its value is a secret. */
  header: string | null;
  /** Text that every successful response contains. */
  successText?: string | undefined;
  /** What the gateway or the network objected last; null: nothing. */
  problem: string | null;
}

/** `header` whole: `Name: value`; undefined: the one before holds. */
export type NewSmsGateway = Omit<SmsGateway, "problem" | "header"> & { header?: string | undefined };

/** Each null when it is not set up. */
export interface Senders {
  mail: MailServer | null;
  xmpp: XmppSender | null;
  sms: SmsGateway | null;
}
