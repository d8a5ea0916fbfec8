/**
 * A compromised process logs each act of misbehaviour, one per line. Delays are measured from the first act; detection is judged
 * only by the manager's events.
 */
import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { dataLayout } from "../runtime/data-layout.ts";

const ACTS_MAX = 2_000;

export interface Act {
  /** Milliseconds since 1970. */
  readonly at: number;
  /** Name of the behaviour. */
  readonly id: string;
}

const fileOf = (data: string, server: string): string => dataLayout(data).drillActs(server);

/** Starts an empty log, and returns a function that appends an act. */
export function openActs(data: string, server: string): (id: string) => void {
  const file = fileOf(data, server);
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  writeFileSync(file, "", { mode: 0o600 });
  let count = 0;
  return (id) => {
    if (++count <= ACTS_MAX) appendFileSync(file, `${JSON.stringify({ at: Date.now(), id } satisfies Act)}\n`);
  };
}

/** Oldest first. */
export function readActs(data: string, server: string): Act[] {
  const file = fileOf(data, server);
  if (!existsSync(file)) return [];
  const lines = readFileSync(file, "utf8").split("\n");
  return lines.filter((line) => line.endsWith("}")).map((line) => JSON.parse(line) as Act);
}
