/** One attempt of a call: the request to the provider, and what its response means. Nothing in the result contains a credential. */
import { STATUS_CODES } from "node:http";
import { unescape as percentDecode } from "node:querystring";
import {
  CALL_DETAIL_LENGTH_MAX,
  type CallContract,
  type CallFailure,
  type CallOutcome,
  type OutboxEffect,
  readResponse,
} from "@redoubt/application";
import { readRetryAfter } from "@redoubt/shared";
import { parseStrictJson } from "../../adapters/http/strict-json.ts";
import {
  basicAuthorization,
  failureOf,
  type HttpAnswer,
  isTemporary,
  reasonIn,
  requestOutbound,
} from "../../adapters/webhook/index.ts";
import type { CallDestination } from "./destinations.ts";

/** Body of a provider's response to a call. @limit Sizes */
const RESPONSE_BYTES_MAX = 1024 * 1024;
/** The provider is still working on an earlier attempt with the same key. */
const IN_PROGRESS = 409;
/** The operator's settings are wrong, which the application can do nothing about. */
const NOT_AUTHENTICATED: ReadonlySet<number> = new Set([401, 403, 407]);
/** Shorter values in a query string are options, not tokens. */
const TOKEN_LENGTH_MIN = 12;
/** Nothing shorter is replaced, because it would occur in honest values. */
const CREDENTIAL_LENGTH_MIN = 6;

export type CallAttempt =
  | { readonly kind: "answered"; readonly outcome: CallOutcome }
  | { readonly kind: "retry"; readonly reply: string; readonly afterMs?: number }
  | { readonly kind: "failed"; readonly reply: string };

export function failedCall(reason: CallFailure["reason"], status: number | null, text: string): CallOutcome {
  // Cutting may split a surrogate pair.
  const detail = Buffer.from(text.slice(0, CALL_DETAIL_LENGTH_MAX)).toString();
  return { response: null, failure: { reason, status, detail } };
}

export async function callProvider(
  destination: CallDestination,
  call: CallContract,
  { id, payload, attempts }: OutboxEffect,
): Promise<CallAttempt> {
  const { url, credential, timeoutSeconds } = destination;
  const isForm = call.encoding === "form";
  const headers = {
    "content-type": isForm ? "application/x-www-form-urlencoded" : "application/json",
    accept: "application/json",
    "idempotency-key": id,
    ...(credential && { [credential.header]: credential.value }),
  };
  const body = isForm ? new URLSearchParams(formFields(payload)).toString() : JSON.stringify(payload);
  const hide = withoutCredentials(destination);
  const again = (status: number | null, reply: string, afterMs?: number): CallAttempt =>
    attempts + 1 >= call.attempts
      ? { kind: "answered", outcome: failedCall("unavailable", status, reply) }
      : { kind: "retry", reply, ...(afterMs !== undefined && { afterMs }) };
  let answer: HttpAnswer;
  try {
    const limits = { timeoutMs: timeoutSeconds * 1_000, bytesMax: RESPONSE_BYTES_MAX };
    answer = await requestOutbound({ url, method: "POST", headers, body }, limits);
  } catch (error) {
    return again(null, hide(failureOf(error)));
  }
  const { status, text, cut } = answer;
  const statusLine = `${status} ${STATUS_CODES[status] ?? ""}`.trim();
  if (status >= 200 && status < 300)
    return cut === "broken-off"
      ? again(status, `${statusLine}, but the body broke off`)
      : { kind: "answered", outcome: outcomeOf(call, answer, hide) };
  // Such a body may quote a part of the credential.
  if (status < 400 || NOT_AUTHENTICATED.has(status))
    return { kind: "failed", reply: `${statusLine}: check the destination's URL and credential, then retry.` };
  const parsed = parseStrictJson(text);
  const plain = parsed.ok ? JSON.stringify(mapStrings(parsed.value, hide)) : hide(text);
  const reason = reasonIn(plain, { url, method: "POST", headers: {} });
  const reply = reason === "" ? statusLine : `${statusLine}: ${reason}`;
  if (status !== IN_PROGRESS && !isTemporary(status))
    return { kind: "answered", outcome: failedCall("rejected", status, reply) };
  return again(status, reply, readRetryAfter(answer.header("retry-after"), Date.now()));
}

type Hide = (text: string) => string;

function outcomeOf(call: CallContract, { status, text, cut }: HttpAnswer, hide: Hide): CallOutcome {
  if (cut) return failedCall("invalid-response", status, `The body has more than ${RESPONSE_BYTES_MAX} bytes.`);
  const parsed = parseStrictJson(text.trim() || "null");
  if (!parsed.ok)
    return failedCall("invalid-response", status, `The body is not JSON at position ${parsed.fault.position}.`);
  return readResponse(call, status, mapStrings(parsed.value, hide));
}

/** Servers like to quote the request, and whatever the follow-up gets, an execution server reads. */
function withoutCredentials({ url, credential }: CallDestination): Hide {
  const parsed = new URL(url);
  const { username, password, searchParams } = parsed;
  const values = [credential?.value, basicAuthorization(parsed)].flatMap((value) => {
    const [, scheme = "", token = value ?? ""] = /^(\S+) +(.+)$/.exec(value ?? "") ?? [];
    return /^basic$/i.test(scheme) ? [token, secretPart(Buffer.from(token, "base64").toString())] : [token];
  });
  const tokens = [...searchParams.values()].filter(({ length }) => length >= TOKEN_LENGTH_MIN);
  const secrets = [...values, percentDecode(password || username), ...tokens]
    .filter(({ length }) => length >= CREDENTIAL_LENGTH_MIN)
    .flatMap((secret) => [secret, encodeURIComponent(secret)]);
  return (text) => secrets.reduce((hidden, secret) => hidden.replaceAll(secret, "…"), text);
}

/** Of `user:password`. Some providers take their key as the user's name. */
const secretPart = (pair: string): string => pair.slice(pair.indexOf(":") + 1) || pair.slice(0, -1);

function mapStrings(value: unknown, map: Hide): unknown {
  if (typeof value === "string") return map(value);
  if (Array.isArray(value)) return value.map((item) => mapStrings(item, map));
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [map(name), mapStrings(inner, map)]));
}

/** Nested values get names such as `metadata[invoice]` and `items[0]`; null is the empty string. */
function formFields(value: unknown, name?: string): [string, string][] {
  if (typeof value !== "object" || value === null) return [[name ?? "", String(value ?? "")]];
  return Object.entries(value).flatMap(([key, inner]) =>
    formFields(inner, name === undefined ? key : `${name}[${key}]`),
  );
}
