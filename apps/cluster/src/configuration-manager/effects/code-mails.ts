/** Adds the code to a reset or verification mail just before it is sent. The code is never stored. */
import {
  afterCodeMail,
  CODE_MAILS_MAX,
  type CodeMail,
  type MailPayload,
  withCode,
  writeCode,
} from "@redoubt/application/internal";
import { trimOldest } from "@redoubt/shared";
import { codeSigner, type UserKeys } from "../../traffic-regulator/end-users/user-keys.ts";
import type { DeliveryOutcome } from "./deliver.ts";

const RECIPIENTS_MAX = 100_000;
/** The replicas limit the mails of an account. This limit also covers an address that is registered again and again. */
const MAILS_PER_RECIPIENT_MAX = 2 * CODE_MAILS_MAX;

export interface CodeMailParts {
  /** May throw. */
  readonly readKeys: () => UserKeys;
  /** In development mode, takes the mails that have no destination. */
  readonly print?: ((mail: MailPayload) => void) | undefined;
}

export class CodeMails {
  readonly #parts: CodeMailParts;
  readonly #fullAt = new Map<string, number>();

  constructor(parts: CodeMailParts) {
    this.#parts = parts;
  }

  /** False outside development mode. */
  print(mail: CodeMail): boolean {
    this.#parts.print?.(withCode(mail, this.#codeOf(mail)));
    return this.#parts.print !== undefined;
  }

  /** A mail whose code has expired, or that exceeds its recipient's limit, is removed from the outbox like a sent one. */
  async send(mail: CodeMail, send: (mail: MailPayload) => Promise<DeliveryOutcome>): Promise<DeliveryOutcome> {
    const [now, recipient] = [Date.now(), `${mail.code.purpose} ${mail.to.toLowerCase()}`];
    const fullAt = afterCodeMail(this.#fullAt.get(recipient) ?? 0, now, MAILS_PER_RECIPIENT_MAX);
    if (fullAt === undefined || now >= mail.code.expiresAt) return { kind: "sent" };
    const code = this.#codeOf(mail);
    const outcome = await send(withCode(mail, code));
    // A spam filter may quote the link, and execution servers can read the stored error.
    if (outcome.kind !== "sent") return { ...outcome, reply: outcome.reply.replace(/[0-9a-f]{16,}/gi, "…") };
    this.#fullAt.delete(recipient);
    this.#fullAt.set(recipient, fullAt);
    trimOldest(this.#fullAt, RECIPIENTS_MAX);
    return outcome;
  }

  #codeOf({ code }: CodeMail): string {
    return writeCode(code, codeSigner(this.#parts.readKeys()));
  }
}
