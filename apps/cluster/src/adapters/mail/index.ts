/** Alert mail over SMTP. */
export { asciiDomainOf, mailboxOf, mailboxSchema } from "./mail-address.ts";
export type { MailOutcome } from "./mail-outcome.ts";
export { AccessTokens, oauthChangeSchema } from "./oauth.ts";
export {
  checkMailServer,
  isPrivateConnection,
  type MailMessage,
  type MailSettings,
  mailSettingsSchema,
  sendMail,
} from "./send-mail.ts";
