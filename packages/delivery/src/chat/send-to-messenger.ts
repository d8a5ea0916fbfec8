/** One message to a messenger. */

import { sendJson } from "../http/send-json.ts";
import type { Outcome } from "../outcome.ts";
import { type Messenger, type MessengerAlert, messengerRequest } from "./messengers.ts";

const GONE = 410;
/** Failures with status 200: the connectors of Teams, the APIs of Slack and Telegram, and the page of a login proxy. */
const FAILURE_IN_BODY =
  /^\s*(Webhook message delivery failed|Microsoft Teams endpoint returned|\{\s*"ok"\s*:\s*false|<!doctype html|<html)/i;

export async function sendToMessenger(messenger: Messenger, address: string, alert: MessengerAlert): Promise<Outcome> {
  const { url, method, headers = {}, body } = messengerRequest(messenger, address, alert);
  const outcome = await sendJson(
    { url, method, headers, body: JSON.stringify(body) },
    (status) => status === GONE,
    ({ text }) => !FAILURE_IN_BODY.test(text),
  );
  // Slack refuses a whole message for one block. The text alone is still an alert.
  const isLayoutRefused = alert.layout && outcome.kind === "failed" && outcome.reply.includes("invalid_blocks");
  return isLayoutRefused ? sendToMessenger(messenger, address, { ...alert, layout: undefined }) : outcome;
}
