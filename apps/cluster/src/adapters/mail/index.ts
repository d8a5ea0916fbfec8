/** Alert mail over SMTP. */
export { asciiDomainOf, mailboxOf, mailboxSchema } from "./mail-address.ts";
export type { MailOutcome } from "./mail-outcome.ts";
export { checkMailServer, type MailMessage, type MailSettings, mailSettingsSchema, sendMail } from "./send-mail.ts";
