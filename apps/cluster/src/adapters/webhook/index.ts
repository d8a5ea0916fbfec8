/** Alerts over HTTP, to custom webhooks and to messengers. */
export { type AlertmanagerAlert, AlertmanagerClient } from "./alertmanager.ts";
export { addressProblem, MESSENGERS, type Messenger, plainMessage, shownAddress } from "./messengers.ts";
export { basicAuthorization, failureOf, type HttpAnswer, isUnsent, requestOutbound } from "./outbound.ts";
export { deriveWebhookKey, postWebhook } from "./post-webhook.ts";
export { secretProblem, signatureOf } from "./signatures.ts";
export { isTemporary, reasonIn, sendJson, type WebhookOutcome } from "./send-json.ts";
export { sendToMessenger } from "./send-to-messenger.ts";
