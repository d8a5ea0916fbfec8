/**
 * Persists what a drill run has changed in the cluster and what it has found. A run that kills the manager continues
 * without it, and after any manager crash during a run, the next manager knows what to undo.
 */
import { appendFileSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { SERVER_COMPONENTS } from "@redoubt/shared";
import { z } from "zod";
import { type FromDrill, fromDrillSchema } from "./drill-orders.ts";

const leftSchema = z.object({
  drillId: z.string(),
  drill: z.string(),
  startedAt: z.string(),
  /** Servers that run, or ran, an entry of the drill. */
  touched: z.array(z.string()),
  /** Servers that the drill has drained. */
  drained: z.array(z.string()),
  clients: z.array(z.string()),
  /** The degrees from before the drill changed them. */
  degrees: z.partialRecord(z.enum(SERVER_COMPONENTS), z.number()),
  /** The drill has deployed another application version. */
  isDeployed: z.boolean(),
});
export type DrillLeft = z.infer<typeof leftSchema>;

const fileOf = (data: string): string => join(data, "drills", "run.json");
const wordsOf = (data: string, drillId: string): string => join(data, "drills", `${drillId}.words`);

export function writeLeft(data: string, left: DrillLeft): void {
  const file = fileOf(data);
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  writeFileSync(`${file}.tmp`, JSON.stringify(left), { mode: 0o600 });
  renameSync(`${file}.tmp`, file);
}

/** Undefined if the last run was cleaned up. */
export function readLeft(data: string): DrillLeft | undefined {
  if (!existsSync(fileOf(data))) return undefined;
  try {
    return leftSchema.parse(JSON.parse(readFileSync(fileOf(data), "utf8")));
  } catch {
    return undefined;
  }
}

export function forgetLeft(data: string, { drillId }: DrillLeft): void {
  rmSync(fileOf(data), { force: true });
  rmSync(wordsOf(data, drillId), { force: true });
}

/** Called by the drill: persists its message for a manager that did not receive it. */
export function writeWord(data: string, drillId: string, word: FromDrill): void {
  const file = wordsOf(data, drillId);
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  appendFileSync(file, `${JSON.stringify(word)}\n`, { mode: 0o600 });
}

/** The drill's messages except commands, oldest first. */
export function readWords(data: string, drillId: string): FromDrill[] {
  const file = wordsOf(data, drillId);
  if (!existsSync(file)) return [];
  const lines = readFileSync(file, "utf8").split("\n");
  return lines.filter((line) => line.endsWith("}")).map((line) => fromDrillSchema.parse(JSON.parse(line)));
}
