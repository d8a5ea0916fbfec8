/**
 * Splits an application's reply (`{status, body}` as canonical JSON) into an HTTP status and body. Although t+1
 * replicas agree on the text, the application wrote it, so a malformed reply yields a value and never an exception.
 */

/** An application's reply as an HTTP status and body. */
export interface SplitReply {
  readonly status: number;
  readonly bodyText: string;
}

const CANONICAL = /^\{"body":([\s\S]*),"status":(\d{3})\}$/;

/** Undefined unless the text is a reply with status 200 or 4xx. */
export function splitReply(reply: string): SplitReply | undefined {
  const [, given = "", digits] = CANONICAL.exec(reply) ?? [];
  // Use the original text if it is canonical, so that retries are byte-identical regardless of JSON.stringify.
  const isCanonical = digits !== undefined && parse(given) !== undefined;
  const parsed: ReturnType<typeof parse> = isCanonical ? { status: Number(digits) } : parse(reply);
  if (!parsed) return undefined;
  const { status, body } = parsed;
  if (status !== 200 && !(typeof status === "number" && Number.isInteger(status) && status >= 400 && status <= 499))
    return undefined;
  const bodyText = isCanonical ? given : JSON.stringify(body);
  return bodyText === undefined ? undefined : { status: status as number, bodyText };
}

function parse(text: string): { readonly status?: unknown; readonly body?: unknown } | undefined {
  try {
    return Object(JSON.parse(text)) as { status?: unknown; body?: unknown };
  } catch {
    return undefined;
  }
}

export const contentTypeOf = (status: number): string =>
  status === 200 ? "application/json" : "application/problem+json";
