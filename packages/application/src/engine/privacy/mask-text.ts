/**
 * Masks a request's sensitive and confidential values in what application code prints or throws. This guards against a
 * careless message. It does not stop a compromised server, which can encode what it prints.
 */
import { type ContractJson, objectContractOf } from "../../model/contract/contract-json.ts";
import { MASK, maskedFieldsOf, maskedNames, namesIn, namesOf } from "./masked-fields.ts";

/** Messages are cut to less than this later anyway. */
const TEXT_LENGTH_MAX = 8_000;
/** With more, searching would take too long, and the whole message is masked. */
const PIECES_MAX = 4_000;
/** A piece is recognised by its beginning, because messages often quote no more. A shorter one must be a whole word. */
const START_LENGTH = 8;
/** JSON and `console.log` escape these, so a value is looked for in the pieces between them. */
const ESCAPED = /[\p{Cc}"'`\\]+/u;
const WORD = /[\p{L}\p{N}]/u;

type Objects = Iterable<readonly [object: string, value: unknown]>;

function piecesOf(contract: ContractJson, input: unknown, objects: Objects): Set<string> {
  const pieces = new Set<string>();
  const add = (text: string): void => {
    for (const piece of text.split(ESCAPED)) if (WORD.test(piece)) pieces.add(piece.trim());
  };
  let declared: ReadonlySet<string> | undefined;
  // A name that no schema declares is the key of a record, which is data like its value.
  const addKey = (key: string): void => {
    declared ??= new Set(namesIn(contract));
    if (!declared.has(key))
      for (const spelling of [key, key.replaceAll("~", "~0").replaceAll("/", "~1")]) add(spelling);
  };
  const visit = (value: unknown, names: ReadonlySet<string>, isMasked: boolean): void => {
    if (value === null || names.size === 0 || pieces.size > PIECES_MAX) return;
    if (typeof value === "object")
      for (const [name, field] of Object.entries(value)) {
        if (isMasked && !Array.isArray(value)) addKey(name);
        visit(field, names, isMasked || names.has(name));
      }
    else if (isMasked) add(String(value));
  };
  const names = maskedNames([contract]);
  visit(input, names, false);
  // The follow-up of a call gets the provider's error, which may quote the payload.
  visit((input as { readonly failure?: { readonly detail?: unknown } } | null)?.failure?.detail ?? null, names, true);
  for (const [object, value] of objects) {
    const type = objectContractOf(contract, object);
    if (type) visit(value, namesOf(maskedFieldsOf(type)), false);
  }
  // A phone number is often quoted without its plus, or with the plus escaped.
  return new Set([...pieces].flatMap((piece) => [piece, piece.replace(/^\+/, "")]));
}

const isWholeWord = (text: string, from: number, to: number): boolean =>
  (!WORD.test(text.charAt(from - 1)) || text.charAt(from - 2) === "\\") && !WORD.test(text.charAt(to));

export function maskText(message: string, contract: ContractJson, input: unknown, objects: Objects): string {
  const pieces = piecesOf(contract, input, objects);
  if (pieces.size === 0) return message;
  if (pieces.size > PIECES_MAX) return MASK;
  const text = message.slice(0, TEXT_LENGTH_MAX);
  const hidden = new Uint8Array(text.length);
  for (const piece of pieces) {
    const start = piece.slice(0, START_LENGTH);
    for (let from = text.indexOf(start); from >= 0;) {
      let to = from + start.length;
      while (to < text.length && text[to] === piece[to - from]) to++;
      if (piece.length >= START_LENGTH || isWholeWord(text, from, to)) hidden.fill(1, from, to);
      from = text.indexOf(start, to);
    }
  }
  return Array.from(hidden, (isHidden, at) => (isHidden ? (hidden[at - 1] ? "" : MASK) : text[at])).join("");
}
