/**
 * Measures the nesting depth of JSON without parsing it. Recursive code, including copying between threads, overflows
 * the stack at about ten thousand levels, and a compromised server can send that many in a few bytes (drills A34, A36).
 * It does not validate the JSON.
 */
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const OPENING: ReadonlySet<number> = new Set([0x5b, 0x7b]);
const CLOSING: ReadonlySet<number> = new Set([0x5d, 0x7d]);

/** Counts `[` and `{`, also within strings, and stops at `countMax`. */
export function countOpenings(text: string, countMax: number = text.length): number {
  let count = 0;
  for (const opening of ["[", "{"])
    for (let at = text.indexOf(opening); at >= 0 && count < countMax; at = text.indexOf(opening, at + 1)) count++;
  return count;
}

/** False when more than `depthMax` arrays and objects are open at once. */
export function isNestedWithin(text: string, depthMax: number): boolean {
  // Each level takes two characters, and most values have too few brackets to need the slow scan.
  if (text.length <= 2 * depthMax || countOpenings(text, depthMax + 1) <= depthMax) return true;
  let depth = 0;
  let isInText = false;
  for (let index = 0; index < text.length; index++) {
    const code = text.charCodeAt(index);
    if (isInText) {
      if (code === BACKSLASH) index++;
      else if (code === QUOTE) isInText = false;
    } else if (code === QUOTE) isInText = true;
    else if (OPENING.has(code)) {
      if (++depth > depthMax) return false;
    } else if (CLOSING.has(code)) depth--;
  }
  return true;
}
