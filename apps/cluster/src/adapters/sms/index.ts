/** Alerts by SMS. */
export { type SmsSettings, sendSms, smsSettingsSchema, type TextMessage } from "./sms-gateway.ts";
export { smsText } from "./sms-text.ts";
