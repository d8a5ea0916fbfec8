/**
 * Compares the masters and their databases, and shows the replicas' scrub progress. Built from health reports and
 * queries.
 */
import { setTimeout as pause } from "node:timers/promises";
import { majority } from "@redoubt/protocol";
import type { BaseParts } from "../../links/base-parts.ts";
import { type MasterDigestAnswer, METADATA_TIMEOUT_MS } from "../../links/state-link.ts";
import type { ServerView } from "../../membership/views.ts";
import { holdsHistory, isRebuilding } from "../../membership/history-holders.ts";
import type { MasterStatus, MastersComparison, MastersStatus, ScrubStatus } from "./types.ts";

const COMPARE_LIMIT_MS = 8_000;
/** A comparison waits this long for masters that are filling their databases. */
const FILLING_LIMIT_MS = 15_000;
const COMPARE_PAUSE_MS = 150;

type MastersParts = BaseParts<"registry" | "membership" | "state">;

export class Masters {
  readonly #parts: MastersParts;

  constructor(parts: MastersParts) {
    this.#parts = parts;
  }

  async status(): Promise<MastersStatus> {
    const { membership, registry } = this.#parts;
    const viewsOf = (component: "state-master" | "state-replica"): ServerView[] =>
      membership
        .of(component)
        .flatMap(({ server }) => registry.server(server) ?? [])
        .sort((left, right) => left.server.localeCompare(right.server, "en", { numeric: true }));
    return toMastersStatus(viewsOf("state-master"), viewsOf("state-replica"));
  }

  /**
   * Reads every row of every master's database, so call it on demand only. Masters apply and compact slots at slightly
   * different times, so they are polled until their digests cover the same slot range.
   */
  async compare(): Promise<MastersComparison> {
    const { state, registry } = this.#parts;
    const masters = [...state.masters].sort();
    const filling = (): string[] =>
      masters.filter((name) => {
        const view = registry.server(name);
        return view !== undefined && isReporting(view) && isRebuilding(view);
      });
    for (const limit = Date.now() + FILLING_LIMIT_MS; filling().length > 0 && Date.now() < limit;)
      await pause(COMPARE_PAUSE_MS);
    const deadline = Date.now() + COMPARE_LIMIT_MS;
    let from = 0;
    for (;;) {
      const skipped = filling();
      const compared = masters.filter((server) => !skipped.includes(server));
      const asked = compared.map(async (server) => ({ server, answer: await state.digest(server, from) }));
      const found = await Promise.all(asked);
      const reachable = found.flatMap(({ answer }) => (answer ? [answer] : []));
      const isLevel =
        reachable.length === compared.length &&
        new Set(reachable.map(({ appliedSlot, comparedAfter }) => `${appliedSlot} ${comparedAfter}`)).size === 1;
      from = Math.max(from, ...reachable.map(({ comparedAfter }) => comparedAfter));
      if (isLevel || Date.now() > deadline) return toComparison(found, isLevel, skipped);
      await pause(Math.min(COMPARE_PAUSE_MS, METADATA_TIMEOUT_MS));
    }
  }
}

type HealthView = Pick<ServerView, "server" | "node" | "state" | "since" | "unready" | "progress"> & {
  readonly health: Pick<NonNullable<ServerView["health"]>, "role" | "counters"> | undefined;
};

/** Pure. The last counters of a master that is not up are stale and are not shown. */
export function toMastersStatus(masters: readonly HealthView[], replicas: readonly HealthView[]): MastersStatus {
  const known = masters.map((view) => counterOf(view, "decidedThrough"));
  const decided = known.filter((slot) => slot !== null);
  const decidedThrough = decided.length === 0 ? null : Math.max(...decided);
  const shown = masters.map(toMaster);
  const voters = shown.filter(({ role }) => role !== "learner");
  const live = voters.filter(({ state }) => state === "up").length;
  const unready = masters.filter((view) => view.unready && view.state === "up" && view.health?.role !== "learner");
  const quorum = majority(voters.length);
  return {
    asOf: new Date().toISOString(),
    leader: shown.find(({ role, state }) => role === "leader" && state === "up")?.server ?? null,
    quorum,
    live,
    faultsToleratedNow: Math.max(0, live - unready.length - quorum),
    holdingHistory: masters.filter(holdsHistory).length,
    decidedThrough,
    masters: shown,
    scrub: replicas.map(toScrub),
  };
}

/** A server that is being rebuilt is not up, but reports its progress. */
const isReporting = ({ state, health }: HealthView): boolean =>
  state === "up" || (state === "starting" && health?.role === "learner");

const counterOf = (view: HealthView, name: string): number | null =>
  isReporting(view) ? (view.health?.counters[name] ?? null) : null;

const ROLES: Readonly<Record<string, MasterStatus["role"]>> = {
  primary: "leader",
  backup: "follower",
  learner: "learner",
};

function toMaster(view: HealthView): MasterStatus {
  const { server, node, state, since, health } = view;
  const decided = counterOf(view, "decidedThrough");
  const appliedSlot = counterOf(view, "appliedSlot");
  const databaseUp = counterOf(view, "databaseUp");
  const totalBytes = counterOf(view, "snapshotTotalBytes");
  return {
    server,
    node,
    state,
    role: isReporting(view) ? (ROLES[health?.role ?? ""] ?? "unknown") : "unknown",
    since: new Date(since).toISOString(),
    decidedThrough: decided,
    appliedSlot,
    lag: appliedSlot === null || decided === null ? null : Math.max(0, decided - appliedSlot),
    databaseUp: databaseUp === null ? null : databaseUp === 1 && counterOf(view, "databaseAnswers") !== 0,
    snapshot: totalBytes ? { doneBytes: counterOf(view, "snapshotDoneBytes") ?? 0, totalBytes } : null,
    holdsHistory: holdsHistory(view),
    ...(view.progress?.task === "database" && { filling: view.progress }),
    rebuilt: toRebuilt(view),
    retention: toRetention(view),
  };
}

function toRebuilt(view: HealthView): MasterStatus["rebuilt"] {
  const ms = counterOf(view, "rebuildMs");
  if (!ms) return null;
  const count = (name: string): number => counterOf(view, name) ?? 0;
  return {
    ms,
    stateBytes: count("rebuildStateBytes"),
    rows: count("rebuildRows"),
    rowBytes: count("rebuildRowBytes"),
  };
}

function toRetention(view: HealthView): MasterStatus["retention"] {
  const windowMs = counterOf(view, "retentionMs");
  if (windowMs === null) return null;
  const reducedThrough = counterOf(view, "reducedThrough") ?? 0;
  const reducedAt = counterOf(view, "reducedAt") ?? 0;
  return { windowMs, reducedThrough, keptFrom: reducedThrough === 0 ? null : new Date(reducedAt).toISOString() };
}

function toScrub(view: HealthView): ScrubStatus {
  const { server, node, state, health } = view;
  const passes = counterOf(view, "scrubPasses");
  const ofLastPass = (name: string): number | null => (passes === null || passes === 0 ? null : counterOf(view, name));
  return {
    server,
    node,
    state,
    gatheredBytes: isReporting(view) && health?.role === "learner" ? (counterOf(view, "transferBytes") ?? 0) : null,
    passes,
    lastPassMs: ofLastPass("scrubLastPassMs"),
    lastPassBytes: ofLastPass("scrubLastPassBytes"),
    found: counterOf(view, "scrubFound"),
    repaired: counterOf(view, "scrubRepaired"),
  };
}

/** Pure. */
export function toComparison(
  found: readonly { server: string; answer: MasterDigestAnswer | undefined }[],
  isLevel: boolean,
  filling: readonly string[] = [],
): MastersComparison {
  const answers = found.flatMap(({ answer }) => (answer ? [answer] : []));
  const [first] = answers;
  const differences = filling.map((server) => `${server} is still filling its database, and was not compared`);
  for (const { server, answer } of found) {
    if (!answer) differences.push(`${server} does not answer`);
    else if (first && answer.appliedSlot !== first.appliedSlot)
      differences.push(`${server} has applied slot ${answer.appliedSlot}, another master slot ${first.appliedSlot}`);
    else if (first && answer.comparedAfter !== first.comparedAfter)
      differences.push(`${server} keeps full records only after slot ${answer.comparedAfter}; ask again`);
    else if (first && answer.digest !== first.digest)
      for (const table of Object.keys(answer.tables).filter((name) => answer.tables[name] !== first.tables[name]))
        differences.push(`${server} differs in table ${table}`);
  }
  return {
    at: new Date().toISOString(),
    equal: isLevel && differences.length === 0,
    comparedAfter: Math.max(0, ...found.map(({ answer }) => answer?.comparedAfter ?? 0)),
    masters: [...found, ...filling.map((server) => ({ server, answer: undefined }))].map(({ server, answer }) => ({
      server,
      reachable: answer !== undefined || filling.includes(server),
      appliedSlot: answer?.appliedSlot ?? 0,
      digest: answer?.digest ?? "",
      rows: { ...answer?.rows },
    })),
    differences,
    ...(filling.length > 0 && { filling: [...filling] }),
  };
}
