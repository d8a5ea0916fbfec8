/** A model of a spreadsheet that opens a CSV file and saves it: it converts whatever looks like a number, a date or a flag. */
import { parse } from "csv-parse/sync";

export interface Settings {
  readonly locale: string;
  readonly delimiter: string;
  readonly flags: readonly [no: string, yes: string];
  readonly groupsDigits?: boolean;
  readonly namesMonths?: boolean;
  readonly quotesAll?: boolean;
  readonly encoding?: "utf-16le" | "windows-1252";
}

const ENGLISH = ["FALSE", "TRUE"] as const;
const GERMAN = ["FALSCH", "WAHR"] as const;

export const SETTINGS = {
  american: { locale: "en-US", delimiter: ",", flags: ENGLISH, groupsDigits: true },
  british: { locale: "en-GB", delimiter: "\t", flags: ENGLISH, encoding: "utf-16le" },
  quoted: { locale: "en-US", delimiter: "|", flags: ["no", "yes"], namesMonths: true, quotesAll: true },
  german: { locale: "de-DE", delimiter: ";", flags: GERMAN },
  windows: { locale: "de-DE", delimiter: ",", flags: GERMAN, encoding: "windows-1252" },
  french: { locale: "fr-FR", delimiter: ";", flags: ["FAUX", "VRAI"], groupsDigits: true },
  swiss: { locale: "de-CH", delimiter: ";", flags: GERMAN, groupsDigits: true },
  swedish: { locale: "sv-SE", delimiter: ";", flags: ["0", "1"] },
} satisfies Record<string, Settings>;

function shown(cell: string, { locale, flags, groupsDigits = false, namesMonths }: Settings): string {
  if (/^(true|false)$/i.test(cell)) return flags[/^t/i.test(cell) ? 1 : 0];
  if (/^\d{4}-\d\d-\d\d$/.test(cell))
    return new Date(cell).toLocaleDateString(locale, { timeZone: "UTC", ...(namesMonths && { dateStyle: "long" }) });
  if (!/^-?\d+([.,]\d+)?$/.test(cell)) return /^[=+@-]/.test(cell) ? "#NAME?" : cell;
  const value = Number(cell.replace(",", "."));
  if (Math.abs(value) >= 1e11) return value.toExponential(5).toUpperCase();
  return value.toLocaleString(locale, { useGrouping: groupsDigits, maximumFractionDigits: 9 });
}

export function resave(file: Buffer, settings: Settings): Buffer {
  const { delimiter, quotesAll, encoding } = settings;
  const rows = parse(file, { bom: true, delimiter: /[,;]/.exec(String(file))?.[0] ?? "," });
  const written = (cell: string): string =>
    quotesAll || cell.includes(delimiter) || /["\r\n]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell;
  const text = rows
    .map((cells) => `${cells.map((cell) => written(shown(cell, settings))).join(delimiter)}\r\n`)
    .join("");
  return encoding === "windows-1252"
    ? Buffer.from(text.replaceAll("€", "\x80"), "latin1")
    : Buffer.from(`\ufeff${text}`, encoding);
}
