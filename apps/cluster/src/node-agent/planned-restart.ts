/**
 * An upgrade that kills all servers at once announces it to the agents in a file. They then restart none of these processes
 * for changed settings, because their successors could not talk to the others. They report the exits as ordered, which opens no
 * incidents, and start the deferred servers last, which leaves the CPUs to those that the first reply needs.
 */
import { setTimeout as pause } from "node:timers/promises";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { z } from "zod";
import { tryWrite } from "../adapters/disk/file-systems.ts";
import type { ProcessRecord } from "../adapters/supervisor/index.ts";
import { dataLayout } from "../runtime/data-layout.ts";

/** An older announcement is ignored, because the upgrade may have been killed. */
export const PLAN_MAX_MS = 300_000;
/** The same for its deferred servers. */
export const DEFERRAL_MAX_MS = 20_000;
const POLL_MS = 100;

const planSchema = z.object({ at: z.number(), pids: z.array(z.number()), deferred: z.array(z.string()) });

/** On a full disk nothing is announced, and the agents restart every server at once. */
export function announceRestart(
  data: string,
  killed: readonly ProcessRecord[],
  deferred: readonly string[] = [],
): void {
  const plan = { at: Date.now(), pids: killed.map(({ pid }) => pid), deferred };
  tryWrite(() => writeFileSync(dataLayout(data).plannedRestart, JSON.stringify(plan)));
}

export const endRestart = (data: string): void => rmSync(dataLayout(data).plannedRestart, { force: true });

/** The exit code of a manager that restarts because its database was replaced. It is no crash. */
export const MANAGER_RESTARTS = 76;

function readPlan(data: string, ageMaxMs: number): z.infer<typeof planSchema> | undefined {
  try {
    const plan = planSchema.parse(JSON.parse(readFileSync(dataLayout(data).plannedRestart, "utf8")));
    // The clock may have been set back.
    return Math.abs(Date.now() - plan.at) < ageMaxMs ? plan : undefined;
  } catch {
    // Usually there is no file.
    return undefined;
  }
}

export const isRestartPlanned = (data: string, { pid }: ProcessRecord): boolean =>
  readPlan(data, PLAN_MAX_MS)?.pids.includes(pid) ?? false;

/** Resolves when the server may start. */
export async function awaitTurn(data: string, server: string): Promise<void> {
  while (readPlan(data, DEFERRAL_MAX_MS)?.deferred.includes(server)) await pause(POLL_MS);
}
