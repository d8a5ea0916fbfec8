/**
 * Sends an SMS through any HTTP gateway. Gateways expect different requests, so the request is a template. The number
 * and the text are inserted with the escaping that their position requires.
 */
import { z } from "zod";
import { basicAuthorization } from "../http/outbound.ts";
import { sendJson } from "../http/send-json.ts";
import type { Outcome } from "../outcome.ts";
import { jsonOf } from "../json.ts";
import { reportsFailure } from "./gateway-answer.ts";

export const smsSettingsSchema = z
  .object({
    url: z.url({ protocol: /^https?$/, error: "expected an http or https URL" }).max(2_000),
    method: z.enum(["POST", "PUT", "GET"]).default("POST"),
    /** JSON if it starts with a brace, otherwise form fields, which GET sends as the query string. */
    body: z
      .string()
      .trim()
      .max(4_000)
      .refine((body) => body.includes("{to}") && body.includes("{text}"), "expected {to} and {text} in it"),
    /** `Name: value`, carrying the sender's credentials. */
    header: z
      .string()
      .trim()
      .regex(/^[\w-]{1,100}: *[\x20-\x7e]{1,2000}$/, "expected a header such as Authorization: Bearer TOKEN")
      .optional(),
    /** Text that every successful response contains. Without it, the common forms of a failure are recognised. */
    successText: z.string().trim().min(1).max(200, "expected at most 200 characters").optional(),
  })
  .refine(({ body }) => !isJson(body) || parses(fill(body, { id: "1", to: "1", text: "1" }, asJson)), {
    path: ["body"],
    message: "expected JSON, or form fields such as To={to}&Body={text}",
  })
  .refine(({ url, header }) => header === undefined || !URL.canParse(url) || !basicAuthorization(new URL(url)), {
    path: ["url"],
    message: "expected credentials in the URL or in the header, not in both",
  })
  // The URL is shown to administrators; the header is not.
  .overwrite((settings) => {
    const authorization = URL.canParse(settings.url) ? basicAuthorization(new URL(settings.url)) : undefined;
    if (authorization === undefined) return settings;
    const url = Object.assign(new URL(settings.url), { username: "", password: "" }).href;
    return { ...settings, url, header: `Authorization: ${authorization}` };
  });
export type SmsSettings = z.infer<typeof smsSettingsSchema>;

export interface TextMessage {
  /** The same for every attempt, so that a gateway can drop duplicates. */
  readonly id: string;
  readonly to: string;
  readonly text: string;
}

/** Errors about our gateway account, which can be fixed or topped up. */
const ABOUT_US = /^40[123]\b/;

const isJson = (body: string): boolean =>
  body.startsWith("{") && !body.startsWith("{to}") && !body.startsWith("{text}");
const asJson = (value: string): string => JSON.stringify(value).slice(1, -1);
const fill = (template: string, message: TextMessage, write: (value: string) => string): string =>
  template.replace(/\{(id|to|text)\}/g, (_whole, name: keyof TextMessage) => write(message[name]));

function parses(text: string): boolean {
  return jsonOf(text) !== undefined;
}

export async function sendSms(settings: SmsSettings, message: TextMessage): Promise<Outcome> {
  const { method, header, successText } = settings;
  const json = isJson(settings.body);
  const body = fill(settings.body, message, json ? asJson : encodeURIComponent);
  const [name = "", value = ""] = header === undefined ? [] : (/^([^:]+): *(.*)$/.exec(header)?.slice(1) ?? []);
  const headers = header === undefined ? {} : { [name]: value };
  const type = json ? "application/json" : "application/x-www-form-urlencoded";
  const outcome = await sendJson(
    method === "GET"
      ? { url: `${settings.url}${settings.url.includes("?") ? "&" : "?"}${body}`, method, headers }
      : { url: settings.url, method, body, headers: { "content-type": type, ...headers } },
    () => false,
    ({ text }) => (successText === undefined ? !reportsFailure(text) : text.includes(successText)),
  );
  return outcome.kind === "failed" && ABOUT_US.test(outcome.reply) ? { kind: "retry", reply: outcome.reply } : outcome;
}
