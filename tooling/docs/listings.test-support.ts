/** Applies the manual's listings to a service as a reader would. The first line of each says where it goes. */

export type Files = Readonly<Record<string, string>>;

interface Listing {
  readonly file: string;
  /** Such as "under objects". Empty if the listing is the whole file. */
  readonly place: string;
  readonly code: string;
}

export function listingsOf(page: string): Listing[] {
  return [...page.matchAll(/^```ts\n(.*?)^```/gms)].map(([, block = ""]) => {
    const [, file, place = "", code = ""] = /^\/\/ ([\w./]+\.ts)(?:, (.*?))?\n(.*)$/s.exec(block) ?? [];
    if (file === undefined) throw new Error(`this listing does not begin with the name of its file:\n${block}`);
    return { file, place, code };
  });
}

/** The entries of an object literal by their keys. Each begins on a line with this indentation. */
function entriesOf(code: string, indent: string): Map<string, string> {
  const entries = code.split(new RegExp(`^(?=${indent}[\\w$"])`, "m")).filter((entry) => entry !== "");
  return new Map(entries.map((entry) => [entry.slice(0, entry.indexOf(":")).trim(), entry]));
}

/** An entry replaces the one with the same key. */
function merged(body: string, code: string, indent: string): string {
  const added = entriesOf(code.replace(/^(?=.)/gm, indent), indent);
  return [...new Map([...entriesOf(body, indent), ...added]).values()].join("");
}

function placed(text: string, { file, place, code }: Listing): string {
  if (place === "") return code;
  const [, head = "", opening = "", body = ""] = /^(.*)(^export default .*?\n)(.*)^\}\);\n$/ms.exec(text) ?? [];
  if (place.startsWith("above ")) return `${head}${code}${opening}${body}});\n`;
  const withEntries = (entries: string): string => `${head}${opening}${merged(body, entries, "  ")}});\n`;
  if (place === "at the top level") return withEntries(code);
  const section = /^under (\S+)$/.exec(place)?.[1];
  if (section === undefined) throw new Error(`${file} has no place "${place}"`);
  const lines = entriesOf(body, "  ").get(section)?.split("\n").slice(1, -2) ?? [];
  const present = lines.map((line) => `${line.slice(2)}\n`).join("");
  return withEntries(`${section}: {\n${merged(present, code, "  ")}},\n`);
}

export function withListings(files: Files, listings: readonly Listing[]): Files {
  const result = { ...files };
  for (const listing of listings) result[listing.file] = placed(result[listing.file] ?? "", listing);
  return result;
}
