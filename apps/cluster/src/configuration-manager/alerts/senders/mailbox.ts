/** Takes the mail of a development or demo cluster until it has a mail server. The console shows it. */
import { join } from "node:path";
import type { Layout, MailMessage, Outcome } from "@redoubt/delivery";
import { z } from "zod";
import { messageOf } from "../../../archive/file-errors.ts";
import { SecretSettings } from "../../storage/secret-settings.ts";

/** Mails in a development cluster's mailbox. The oldest is dropped. @limit Administration */
export const MAILBOX_MAILS_MAX = 50;
/** Characters that the mailbox keeps of a mail's text. @limit Administration */
const MAILBOX_TEXT_MAX = 10_000;
const HEADER_MAX = 500;
export const MAILBOX_REPLY = "kept in the console's mailbox";

const mailSchema = z.object({
  id: z.string(),
  at: z.string(),
  to: z.string(),
  subject: z.string(),
  text: z.string(),
  /** The buttons of Redoubt's own mails. They never come from the text, which may quote a request. */
  links: z.array(z.object({ label: z.string(), url: z.string() })),
});

export type KeptMail = z.infer<typeof mailSchema>;

/** A mail with the layout from which its HTML was made, if it has one. */
export type LaidOutMail = MailMessage & { readonly layout?: Layout };

export class Mailbox {
  readonly #file: SecretSettings<KeptMail[]>;

  /** Mails contain codes, so they are kept among the secrets. */
  constructor(secretsFolder: string) {
    this.#file = new SecretSettings(join(secretsFolder, "mailbox.json"), z.array(mailSchema));
  }

  remove(isUnwanted: (mail: KeptMail) => boolean): void {
    const stored = this.list();
    const kept = stored.filter((mail) => !isUnwanted(mail));
    if (kept.length < stored.length) this.#file.write(kept);
  }

  /** Newest first. A damaged file counts as empty. */
  list(): KeptMail[] {
    const stored = this.#file.read();
    return Array.isArray(stored) ? stored : [];
  }

  keep({ id, to, subject, text, layout }: LaidOutMail): Outcome {
    const mail: KeptMail = {
      id,
      at: new Date().toISOString(),
      to: to.slice(0, HEADER_MAX),
      subject: subject.slice(0, HEADER_MAX),
      text: (layout ? [layout.title, ...layout.paragraphs].join("\n") : text).slice(0, MAILBOX_TEXT_MAX),
      links: layout ? [layout.button, ...(layout.links ?? [])] : [],
    };
    try {
      this.#file.write([mail, ...this.list().filter((each) => each.id !== id)].slice(0, MAILBOX_MAILS_MAX));
      return { kind: "sent", reply: MAILBOX_REPLY };
    } catch (error) {
      return { kind: "retry", reply: `the mailbox cannot be written: ${messageOf(error)}` };
    }
  }
}
