/** A drill's results, in a file on its host. A run that kills the manager continues without it, and the next one reads them. */
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { type FromDrill, fromDrillSchema } from "./drill-orders.ts";

/** Relative to the data folder. */
export const messagesPath = (drillId: string): string => `drills/${drillId}.words`;

export const removeMessages = (data: string, drillId: string): void =>
  rmSync(join(data, messagesPath(drillId)), { force: true });

/** Called by the drill: persists its message for a manager that did not receive it. */
export function appendMessage(data: string, drillId: string, word: FromDrill): void {
  const file = join(data, messagesPath(drillId));
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  appendFileSync(file, `${JSON.stringify(word)}\n`, { mode: 0o600 });
}

/** The drill's messages except commands, oldest first. */
export function readMessages(data: string, drillId: string): FromDrill[] {
  const file = join(data, messagesPath(drillId));
  return existsSync(file) ? parseMessages(readFileSync(file, "utf8")) : [];
}

/** The last line is empty, or still being written. */
export const parseMessages = (text: string): FromDrill[] =>
  text
    .split("\n")
    .slice(0, -1)
    .map((line) => fromDrillSchema.parse(JSON.parse(line)));
