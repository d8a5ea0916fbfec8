/** Alerts as instant messages over XMPP, and the answers of those who got them. */
export { XmppAccount, type XmppAnswer, type XmppBounce, type XmppMessage, type XmppOutcome } from "./xmpp-account.ts";
export { type XmppSettings, xmppAddress, xmppSettingsSchema } from "./xmpp-settings.ts";
