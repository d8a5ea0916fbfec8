/** Mailboxes: an address with an optional display name. */
import { domainToASCII } from "node:url";
import { MAIL_ADDRESS } from "@redoubt/shared";
import MimeNode from "nodemailer/lib/mime-node";
import { z } from "zod";

const WITH_NAME = /^([^<>\p{Cc}]*)<([^<>]+)>$/u;

export interface Mailbox {
  /** Display name; "" for none. */
  readonly name: string;
  readonly address: string;
}

/** Splits `Name <address>`; anything else is taken as an address. */
export function mailboxOf(text: string): Mailbox {
  const [, name = "", address = text] = WITH_NAME.exec(text.trim()) ?? [];
  return { name: name.trim().replace(/^"(.*)"$/, "$1"), address: address.trim() };
}

/** The domain of an address, or a domain itself, as DNS knows it: `Bücher.example` is `xn--bcher-kva.example`. */
export function asciiDomainOf(address: string): string {
  const domain = address.slice(address.lastIndexOf("@") + 1);
  return domainToASCII(domain) || domain.toLowerCase();
}

/** nodemailer refuses some addresses that look right, such as those with a leading dot or an invisible character. */
const isSendable = (mailbox: Mailbox): boolean =>
  MAIL_ADDRESS.test(mailbox.address) && new MimeNode().setHeader("to", mailbox).getEnvelope().to.length === 1;

/** Exactly one mailbox: `root@localhost`, `ops@[192.0.2.1]`, `jörg@bücher.example`, `Redoubt <alerts@example.org>`. */
export const mailboxSchema = z
  .string()
  .trim()
  .max(400, { error: "expected at most 400 characters", abort: true })
  .refine((text) => isSendable(mailboxOf(text)), "expected an e-mail address such as ada@example.org");
