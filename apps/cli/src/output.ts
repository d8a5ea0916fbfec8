/** Command output: one line of JSON with `--json`, otherwise tables and text with terminal escape sequences removed. */

import { inert, withManualPaths } from "@redoubt/shared";
import Table from "cli-table3";
import pc from "picocolors";
import { INSTALLATION_ROOT } from "./installation-root.ts";

let isNeededUnread = false;
/** Keeps a command that others depend on running after its output is closed. */
export const stayWithoutReader = (): void => {
  isNeededUnread = true;
};
/** Handles a closed standard output. */
export function outputClosed(): void {
  if (!isNeededUnread) process.exit();
}

const write = (text: string): void => void process.stdout.write(`${text}\n`);
/** Sanitises the text, so that a client-chosen name cannot inject terminal escape sequences. */
export const print = (text: string): void => write(inert(text));
export const note = (text: string): void =>
  void process.stderr.write(`${inert(withManualPaths(text, INSTALLATION_ROOT))}\n`);
/** For Redoubt's own text that refers to the manual. */
export const printAdvice = (text: string): void => print(withManualPaths(text, INSTALLATION_ROOT));
export const printJson = (value: unknown): void => write(JSON.stringify(value));
export const printResult = (json: boolean, value: unknown, text: string): void =>
  json ? printJson(value) : print(text);

export function printTable(head: readonly string[], rows: readonly (readonly (string | number)[])[]): void {
  const table = new Table({
    head: head.map((title) => pc.bold(title)),
    style: { head: [], border: [], compact: true },
    chars: {
      top: "",
      "top-mid": "",
      "top-left": "",
      "top-right": "",
      bottom: "",
      "bottom-mid": "",
      "bottom-left": "",
      "bottom-right": "",
      left: "",
      "left-mid": "",
      mid: "",
      "mid-mid": "",
      right: "",
      "right-mid": "",
      middle: "  ",
    },
  });
  for (const row of rows)
    table.push(row.map((cell) => (PAINTED.has(String(cell)) ? String(cell) : inert(String(cell)))));
  write(rows.length === 0 ? `${head.join("  ")}\n(none)` : table.toString());
}

const COLOURS: Readonly<Record<string, (text: string) => string>> = {
  up: pc.green,
  running: pc.green,
  verified: pc.green,
  suspect: pc.yellow,
  pending: pc.yellow,
  down: pc.red,
  invalid: pc.red,
};

/** The only cells that may have a terminal's escape sequences in them. */
const PAINTED: ReadonlySet<string> = new Set(Object.entries(COLOURS).map(([name, paint]) => paint(name)));

export const state = (name: string): string => (COLOURS[name] ?? ((text: string) => text))(name);

export const shortened = (hex: string | null, length = 12): string => (hex === null ? "–" : hex.slice(0, length));
