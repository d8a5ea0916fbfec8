/** The JSON of a non-empty object with further fields, whose values are JSON already. */
export function jsonWith(value: object, encoded: Readonly<Record<string, string>>): string {
  let json = JSON.stringify(value).slice(0, -1);
  for (const [name, text] of Object.entries(encoded)) json += `,${JSON.stringify(name)}:${text}`;
  return `${json}}`;
}
