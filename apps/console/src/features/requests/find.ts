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

export interface Named {
  readonly kind: "node" | "server" | "client";
  readonly name: string;
  /** As the picture spells it. */
  readonly label?: string;
}

const hyphenated = (text: string): string => text.trim().toLowerCase().replace(/\s+/g, "-");

/**
 * The exact name or label if there is one, else all names that contain the text. A space stands for a hyphen, and
 * "client x" looks only at that kind.
 */
export function matchNames(typed: string, all: readonly Named[]): Named[] {
  const [, kind, rest = ""] = /^(?:(node|server|client)\s+)?(.*)$/s.exec(typed.trim().toLowerCase()) ?? [];
  const [whole, text] = [hyphenated(typed), hyphenated(rest)];
  const candidates = text === "" ? [] : all.filter((each) => (kind ?? each.kind) === each.kind);
  const exact = candidates.filter(({ name, label = name }) =>
    [name, hyphenated(label)].some((spelling) => spelling === text || spelling === whole),
  );
  return exact.length > 0 ? exact : candidates.filter(({ name }) => name.includes(text));
}
