/** Classifies the input of the search box: a request ID or its prefix, an object, or a name. Pure. */
export type Wanted =
  | { kind: "request"; requestId: string }
  | { kind: "beginning"; beginning: string }
  | { kind: "object"; object: string }
  | { kind: "unclear"; sentence: string };

const whole = /^[0-9a-f]{64}$/;
const beginning = /^[0-9a-f]{6,63}$/;
const object = /^\$?[a-z][a-z0-9-]*\/.+$/;

export function wantedBy(typed: string): Wanted {
  const text = typed.trim();
  const digits = text.toLowerCase().replace(/…$/, "");
  if (whole.test(digits)) return { kind: "request", requestId: digits };
  if (beginning.test(digits)) return { kind: "beginning", beginning: digits };
  if (object.test(text)) return { kind: "object", object: text };
  return {
    kind: "unclear",
    sentence:
      "No match. Enter an end user, client, server, node, object (account/1) or at least 6 digits of a request ID.",
  };
}

/** The only one of the given requests with this prefix. */
export function onlyMatch(
  digits: string,
  entries: readonly { readonly requestId: string | null }[],
): { requestId: string } | { sentence: string } {
  const ids = new Set(entries.flatMap(({ requestId }) => (requestId?.startsWith(digits) ? [requestId] : [])));
  const [first, ...others] = ids;
  if (first === undefined) return { sentence: `No recent request ID starts with ${digits}; use the full ID.` };
  return others.length === 0
    ? { requestId: first }
    : { sentence: `Several request IDs start with ${digits}; enter more digits.` };
}

export interface Named {
  readonly kind: "node" | "server" | "client";
  readonly name: string;
}

/** The exact name if there is one, else all names that contain the text. "client x" looks only at that kind. */
export function matchNames(typed: string, all: readonly Named[]): Named[] {
  const [, kind, text = ""] = /^(?:(node|server|client)\s+)?(.*)$/s.exec(typed.trim().toLowerCase()) ?? [];
  const partial =
    text === "" ? [] : all.filter((each) => (kind ?? each.kind) === each.kind && each.name.includes(text));
  const exact = partial.filter(({ name }) => name === text);
  return exact.length > 0 ? exact : partial;
}
