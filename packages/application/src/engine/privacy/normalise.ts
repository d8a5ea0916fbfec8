/** Normalises strings for the leak check: letters and digits only, lower case, no accents. */
export function normalise(text: string): string {
  if (/^[ -~\s]*$/.test(text)) return text.toLowerCase().replace(/[^a-z0-9]+/g, "");
  return text
    .normalize("NFKD")
    .toLowerCase()
    .replace(/[^\p{L}\p{N}]+/gu, "");
}

/** A string with fewer letters and digits is too common to be recognised as confidential. */
export const CONFIDENTIAL_LENGTH_MIN = 6;
