/** Sends and paces the messages that leave a cluster: alerts and the application's effects. It stores nothing; their outboxes do. */
export { messengerCheckOf } from "./chat/check-messenger.ts";
export {
  addressProblem,
  MESSENGERS,
  type Messenger,
  messengerRequest,
  plainMessage,
} from "./chat/messengers.ts";
export { sendToMessenger } from "./chat/send-to-messenger.ts";
export { DeliveryLoop } from "./delivery-loop.ts";
export { addressHint, replyCode, shownAddress, withoutToken } from "./disclosure.ts";
export { isTemporary, reasonIn, sendJson, TOO_MANY_REQUESTS } from "./http/send-json.ts";
export type { Layout } from "./layout.ts";
export { clientNameOf } from "./mail/client-name.ts";
export { asciiDomainOf, mailboxOf, mailboxSchema } from "./mail/mail-address.ts";
export { mailHtml } from "./mail/mail-html.ts";
export { MailPool } from "./mail/mail-pool.ts";
export { AccessTokens, oauthChangeSchema } from "./mail/oauth.ts";
export {
  checkMailServer,
  isPrivateConnection,
  logInToMailServer,
  type MailMessage,
  type MailSettings,
  mailSettingsSchema,
  sendMail,
} from "./mail/send-mail.ts";
export type { Outcome, Retry } from "./outcome.ts";
export { type Priority, SLOW_MS } from "./pacing/lane.ts";
export { type Destination, Pacer } from "./pacing/pacer.ts";
export { ALERT_RETRIES, EFFECT_RETRIES, retryDelayMs } from "./pacing/retries.ts";
export { type SmsSettings, sendSms, smsSettingsSchema, type TextMessage } from "./sms/sms-gateway.ts";
export { smsText } from "./sms/sms-text.ts";
export { WakeLoop } from "./wake-loop.ts";
export { type AlertmanagerAlert, AlertmanagerClient, alertsUrl } from "./webhook/alertmanager.ts";
export { deriveWebhookKey, postWebhook } from "./webhook/post-webhook.ts";
export {
  XmppAccount,
  type XmppAnswer,
  type XmppBounce,
  type XmppMessage,
} from "./xmpp/xmpp-account.ts";
export { type XmppSettings, xmppAddress, xmppSettingsSchema } from "./xmpp/xmpp-settings.ts";
