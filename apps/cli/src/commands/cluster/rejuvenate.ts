/** `redoubt server rejuvenate`: a rolling restart that gives each server a clean process. Returns when all have restarted. */
import { setTimeout as pause } from "node:timers/promises";
import type { Command } from "commander";
import { administer, type Administration, apiOf } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { watchProgress, whileFollowing } from "../../long-actions.ts";
import { note, print, printAdvice, printJson, printTable } from "../../output.ts";
import { type CommonOptions, withCommonOptions } from "../shared-options.ts";

/** If no server finishes or makes progress for this long, something is blocking the next restart. */
const SILENCE_LIMIT_MS = 5 * 60_000;
const POLL_MS = 500;
const ROUND_LIMIT_MS = 60_000;

interface RejuvenateOptions extends CommonOptions {
  readonly reason: string;
  readonly list: boolean;
  readonly wait: boolean;
}

export function registerRejuvenate(parent: Command): void {
  withCommonOptions(
    parent
      .command("rejuvenate")
      .description("restart servers and node agents with clean processes, one at a time (rolling restart)")
      .argument("[servers...]", "servers or nodes, such as state-replica-2 or node-1 (default: all)")
      .option("--list", "only show when each process started, when it is due, and what delays its restart", false)
      .option("--no-wait", "return once the restarts are scheduled")
      .option("--reason <text>", "reason to record in the audit log", "rejuvenation"),
  ).action(rejuvenate);
}

async function rejuvenate(servers: string[], { data, json, reason, list, wait }: RejuvenateOptions): Promise<void> {
  if (list) return showAges({ data, json });
  if (!wait) {
    const scheduled = await apiOf(data).servers.renew.mutate({ servers, reason });
    if (json) return printJson({ scheduled });
    return printAdvice(`${scheduled.join(", ")} will restart; follow it with: redoubt job list`);
  }
  const startedAt = performance.now();
  const { renewed, round } = await administer(data, async (administration) => {
    const before = await startTimes(administration);
    const asked = await administration.servers.renew.mutate({ servers, reason });
    await whileFollowing(administration, ["rejuvenation", "degree-change"], awaitAll(administration, asked, before));
    return { renewed: asked, round: await endOfRound(administration) };
  });
  const seconds = Math.round((performance.now() - startedAt) / 1000);
  if (json) return printJson({ renewed, seconds, round });
  print(`restarted ${renewed.length} servers and agents in ${seconds} s`);
  for (const { component, least, byDesign } of round?.components ?? [])
    print(`${component}: tolerated at least ${least} faults throughout (${byDesign} by design)`);
}

/** Surge replicas are removed last. */
async function endOfRound(administration: Administration) {
  for (const limit = performance.now() + ROUND_LIMIT_MS; ;) {
    const round = await administration.servers.round.query().catch(() => null);
    if (round?.endedAt || performance.now() > limit) return round;
    await pause(POLL_MS);
  }
}

async function showAges({ data, json }: CommonOptions): Promise<void> {
  const ages = await administer(data, (administration) => administration.servers.ages.query());
  if (json) return printJson(ages);
  printTable(
    ["server", "state", "started", "next", "now"],
    ages.map(({ name, state, startedAt, dueAt, renewal }) => [
      ...[name, state, startedAt ?? "–"],
      ...[dueAt ?? "on request", renewal ?? "–"],
    ]),
  );
}

type Times = ReadonlyMap<string, string | null>;

async function startTimes(administration: Administration): Promise<Times> {
  const servers = await administration.servers.ages.query();
  return new Map(servers.map(({ name, state, startedAt }) => [name, state === "up" ? startedAt : null]));
}

/** The manager is restarted too, so it is unreachable for a while. */
async function awaitAll(administration: Administration, asked: readonly string[], before: Times): Promise<void> {
  const waiting = new Set(asked);
  const progress = watchProgress(administration);
  let heardAt = performance.now();
  while (waiting.size > 0) {
    const now = await startTimes(administration).catch(() => undefined);
    for (const server of waiting) {
      const startedAt = now?.get(server);
      if (!startedAt || startedAt === before.get(server)) continue;
      waiting.delete(server);
      heardAt = performance.now();
      note(`${server} restarted; ${waiting.size} remaining`);
    }
    if (await progress.poll(performance.now())) heardAt = performance.now();
    if (performance.now() - heardAt > SILENCE_LIMIT_MS && (await isQueued(administration))) heardAt = performance.now();
    if (performance.now() - heardAt > SILENCE_LIMIT_MS)
      throw new CommandFailure(
        `timed out waiting for ${[...waiting].join(", ")} to restart; see redoubt server rejuvenate --list for the cause`,
      );
    await pause(POLL_MS);
  }
}

/** Temporary servers and backups can take long, and raise their own incident if they are stuck. */
async function isQueued(administration: Administration): Promise<boolean> {
  const status = await administration.cluster.status.query().catch(() => undefined);
  return status?.actions?.some(({ kind }) => kind === "degree-change" || kind === "backup") ?? false;
}
