/** One attempt of a call: the request to the provider, and what its response means. Nothing in the result contains a credential. */
import { STATUS_CODES } from "node:http";
import { unescape as percentDecode } from "node:querystring";
import {
  CALL_DETAIL_LENGTH_MAX,
  type CallContract,
  type CallFailure,
  type CallOutcome,
  type CallRequest,
  isKeptAt,
  keptFieldsOf,
  readResponse,
} from "@redoubt/application/internal";
import { isTemporary, reasonIn } from "@redoubt/delivery";
import { basicAuthorization, failureOf, type HttpAnswer, isUnsent, requestOutbound } from "@redoubt/delivery/http";
import { readRetryAfter } from "@redoubt/shared";
import { JSON_DEPTH_MAX, parseStrictJson } from "../../adapters/http/strict-json.ts";
import { tryOr } from "../../adapters/try-or.ts";
import type { CallDestination } from "./destinations.ts";

/** Body of a provider's response to a call, including what its schema drops. @limit Sizes */
const RESPONSE_BYTES_MAX = 8 * 1024 * 1024;
const ERROR_LENGTH_MAX = 1024 * 1024;
/** These turn a request away before it is processed. A 302 or 303 may follow its processing. */
const TURNED_AWAY: ReadonlySet<number> = new Set([301, 307, 308, 401, 403, 407, 421, 425, 429]);
/** The provider is still working on an earlier attempt with the same key. */
const IN_PROGRESS = 409;
/** The operator's settings are wrong, which the application can do nothing about. */
const NOT_AUTHENTICATED: ReadonlySet<number> = new Set([401, 403, 407]);
/** Shorter values in a query string are options, not tokens. */
const TOKEN_LENGTH_MIN = 12;
/** Nothing shorter is replaced, because it would occur in honest values. */
const CREDENTIAL_LENGTH_MIN = 6;

export interface UnsuccessfulAttempt {
  /** `final`: a repeat would get the same answer. `misdirected`: the operator's settings are wrong. */
  readonly kind: "final" | "temporary" | "misdirected";
  readonly status: number | null;
  readonly reply: string;
  /** The provider may have carried out this request. */
  readonly mayHaveActed: boolean;
  /** The provider says that this is its stored answer to the first request with this key. */
  readonly isReplayed?: boolean;
  readonly afterMs?: number | undefined;
}

export type CallAttempt = { readonly kind: "answered"; readonly outcome: CallOutcome } | UnsuccessfulAttempt;

export function failedCall(reason: CallFailure["reason"], status: number | null, text: string): CallOutcome {
  // Cutting may split a surrogate pair.
  const detail = Buffer.from(text.slice(0, CALL_DETAIL_LENGTH_MAX)).toString();
  return { response: null, failure: { reason, status, detail } };
}

export async function callProvider(
  destination: CallDestination,
  call: CallContract,
  request: CallRequest,
): Promise<CallAttempt> {
  const { url, credential, timeoutSeconds } = destination;
  const isForm = call.encoding === "form";
  const headers = {
    "content-type": isForm ? "application/x-www-form-urlencoded" : "application/json",
    accept: "application/json",
    ...request.headers,
    ...(credential && { [credential.header]: credential.value }),
  };
  const body = isForm ? new URLSearchParams(formFields(request.body)).toString() : JSON.stringify(request.body);
  const hide = withoutCredentials(destination);
  const target = new URL(url);
  if (request.path !== "") target.pathname = target.pathname.replace(/\/$/, "") + request.path;
  let answer: HttpAnswer;
  try {
    const limits = { timeoutMs: timeoutSeconds * 1_000, bytesMax: RESPONSE_BYTES_MAX };
    answer = await requestOutbound({ url: target.href, method: "POST", headers, body }, limits);
  } catch (error) {
    return { kind: "temporary", status: null, reply: hide(failureOf(error)), mayHaveActed: !isUnsent(error) };
  }
  const { status, text, cut } = answer;
  const statusLine = `${status} ${STATUS_CODES[status] ?? ""}`.trim();
  if (status >= 200 && status < 300)
    return cut === "broken-off"
      ? { kind: "temporary", status, reply: `${statusLine}, but the body broke off`, mayHaveActed: true }
      : { kind: "answered", outcome: outcomeOf(call, answer, hide) };
  const mayHaveActed = !TURNED_AWAY.has(status);
  const advice = retryAdviceOf(answer);
  if (status < 400 || NOT_AUTHENTICATED.has(status)) {
    // Such a body may quote a part of the credential.
    const reply = `${statusLine}: check the destination's URL and credential, then retry.`;
    return { kind: advice ? "temporary" : "misdirected", status, reply, mayHaveActed };
  }
  const beginning = text.slice(0, ERROR_LENGTH_MAX);
  const plain = tryOr(() => JSON.stringify(mapStrings(JSON.parse(beginning), hide)), hide(beginning));
  const reason = reasonIn(plain, { url, method: "POST", headers: {} });
  const reply = reason === "" ? statusLine : `${statusLine}: ${reason}`;
  const isRefusal = status !== IN_PROGRESS && !isTemporary(status);
  if (advice ?? !isRefusal) {
    const afterMs = readRetryAfter(answer.header("retry-after"), Date.now());
    return { kind: "temporary", status, reply, mayHaveActed, afterMs };
  }
  const isReplayed = answer.header("idempotent-replayed") === "true";
  return { kind: "final", status, reply, mayHaveActed: mayHaveActed && !isRefusal, isReplayed };
}

/** Whether the provider asks for a retry, by Stripe's header or Adyen's. */
function retryAdviceOf(answer: HttpAnswer): boolean | undefined {
  const advice = (answer.header("stripe-should-retry") ?? answer.header("transient-error"))?.toLowerCase();
  return advice === "true" || advice === "false" ? advice === "true" : undefined;
}

type Hide = (text: string) => string;

/** The outcome of a call that got this successful response. */
export function outcomeOf(
  call: CallContract,
  { status, text, cut }: Omit<HttpAnswer, "header">,
  hide: Hide,
): CallOutcome {
  if (cut) return failedCall("invalid-response", status, `The body has more than ${RESPONSE_BYTES_MAX} bytes.`);
  const parsed = parseStrictJson(text.trim() || "null", JSON_DEPTH_MAX, {
    kept: keptFieldsOf(call.response),
    isKeptAt: (value) => isKeptAt(call.response, value),
  });
  if (parsed.ok) return readResponse(call, status, mapStrings(parsed.value, hide));
  const { position, field, message } = parsed.fault;
  // A key may quote the credential, cut or escaped so that it would not be recognised.
  const where = /^[\w/]{1,100}$/.test(field) ? ` in ${hide(field)}` : "";
  const cause = message.replace(/ ".*/s, "");
  return failedCall("invalid-response", status, `The body cannot be read${where} at position ${position}: ${cause}.`);
}

/** Servers like to quote the request, and whatever the follow-up gets, an execution server reads. */
export function withoutCredentials({ url, credential }: CallDestination): Hide {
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
