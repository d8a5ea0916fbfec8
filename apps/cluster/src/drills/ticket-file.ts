/** The file through which the compromised processes of one host share tickets, each as a line of JSON. */
import { appendFileSync, existsSync, mkdirSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import { dataLayout } from "../runtime/data-layout.ts";

export const SHARED_MAX = 20;

export function addTickets(data: string, tickets: readonly string[]): void {
  if (tickets.length === 0) return;
  const file = dataLayout(data).drillTickets;
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  appendFileSync(file, `${tickets.join("\n")}\n`);
}

/** The newest ones. */
export function readTickets(data: string): string[] {
  const file = dataLayout(data).drillTickets;
  const lines = existsSync(file) ? readFileSync(file, "utf8").split("\n") : [];
  return lines.slice(-SHARED_MAX - 1).filter((line) => line.endsWith("}"));
}
