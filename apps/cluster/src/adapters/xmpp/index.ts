/** Alerts as XMPP messages, and the recipients' replies. */
export { XmppAccount, type XmppAnswer, type XmppBounce, type XmppMessage, type XmppOutcome } from "./xmpp-account.ts";
export { type XmppSettings, xmppAddress, xmppSettingsSchema } from "./xmpp-settings.ts";
