/**
 * An upgrade that restarts all servers at once announces it to the agents in a file. They then start the console last,
 * which leaves the CPUs to the servers that the first reply needs, and start those without waiting for the manager.
 */
import { setTimeout as pause } from "node:timers/promises";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { tryWrite } from "../adapters/disk/file-systems.ts";
import { tryOr } from "../adapters/try-or.ts";
import { dataLayout } from "../runtime/data-layout.ts";

/** An older announcement is ignored, because the upgrade may have been killed. */
export const DEFERRAL_MAX_MS = 20_000;
const POLL_MS = 100;

/** On a full disk nothing is announced, and the agents start everything at once. */
export function announceRestart(data: string): void {
  tryWrite(() => writeFileSync(dataLayout(data).plannedRestart, String(Date.now())));
}

export const endRestart = (data: string): void => rmSync(dataLayout(data).plannedRestart, { force: true });

/** The exit code of a manager that restarts because its database was replaced. It is no crash. */
export const MANAGER_RESTARTS = 76;

export function isRestartAnnounced(data: string): boolean {
  const announcedAt = tryOr(() => Number(readFileSync(dataLayout(data).plannedRestart, "utf8")), 0);
  // The clock may have been set back.
  return Math.abs(Date.now() - announcedAt) < DEFERRAL_MAX_MS;
}

/** Resolves when the process may start. */
export async function awaitTurn(data: string, name: string): Promise<void> {
  while (name === "console" && isRestartAnnounced(data)) await pause(POLL_MS);
}
