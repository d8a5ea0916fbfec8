/** Mail addresses in the forms that mail servers accept, which are more than web forms do. */
import { z } from "zod";

const ATOM = String.raw`[^\s\p{Cc}()<>\[\]:;@\\,"]+`;
const QUOTED = String.raw`"[^"\\<>\p{Cc}]+"`;
const LABEL = String.raw`[\p{L}\p{M}\p{N}_-]+`;
const DOMAIN = String.raw`${LABEL}(?:\.${LABEL})*|\[(?:IPv6:)?[\d.:a-f]+\]`;
const ADDRESS = new RegExp(`^(?:${ATOM}|${QUOTED})@(?:${DOMAIN})$`, "iu");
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

/** Exactly one mailbox: `root@localhost`, `ops@[192.0.2.1]`, `jörg@bücher.example`, `Redoubt <alerts@example.org>`. */
export const mailboxSchema = z
  .string()
  .trim()
  .max(400, { error: "expected at most 400 characters", abort: true })
  .refine((text) => ADDRESS.test(mailboxOf(text).address), "expected an e-mail address such as ada@example.org");
