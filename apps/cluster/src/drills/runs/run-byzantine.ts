/** One drill of a compromised execution server: compromise, hand over the leases, let it begin, watch, clean up. */
import type { DrillResult } from "../../configuration-manager/incidents/drill-control/types.ts";
import type { ByzantineDrill } from "../catalogue.ts";
import { until } from "../channel.ts";
import {
  becomeHolder,
  begin,
  compromise,
  type Compromised,
  EndedTooEarly,
  loseLeases,
  restore,
} from "../compromise.ts";
import type { SeenRequest } from "../load/lanes.ts";
import type { DrillTraffic } from "../load/traffic.ts";
import { findEvidence, type Found } from "../results/evidence.ts";
import { reportByzantine } from "../results/report.ts";
import type { Stage } from "../stage.ts";
import { withDrillTraffic } from "./drill-traffic.ts";

const RATE_PER_SECOND = 50;
const WARM_UP_REQUESTS = 8;
const REQUESTS_AFTERWARDS = 10;
const ATTEMPTS_MAX = 3;
/** The timeout for requests before and after the misbehaviour. It does not affect the measurement. */
const ANSWERS_LIMIT_MS = 40_000;
/** The detection timeout. On a busy machine the regulator waits 20 to 25 s before it blames a silent server. */
const DETECTION_LIMIT_MS = 30_000;
const FIRST_ACT_LIMIT_MS = 2_000;
/** Misbehaviour that is undetected after this long counts as escaped. */
const ESCAPE_LIMIT_MS = 4_000;

interface Round {
  readonly variant: string;
  readonly beganAt: number;
  readonly endedAt: number;
  readonly actedAt: number;
  readonly acts: number;
  readonly found: Found | undefined;
}

export async function runByzantine(stage: Stage, drill: ByzantineDrill): Promise<DrillResult> {
  const startedAt = Date.now();
  return withDrillTraffic(stage, drill, RATE_PER_SECOND, (traffic) => runRounds(stage, drill, traffic, startedAt));
}

/** Runs the drill under this traffic, and finishes the traffic. */
export async function runRounds(
  stage: Stage,
  drill: ByzantineDrill,
  traffic: DrillTraffic,
  startedAt: number,
): Promise<DrillResult> {
  if (!(await traffic.answered(WARM_UP_REQUESTS, ANSWERS_LIMIT_MS))) throw new Error("the cluster is not responding");
  const rounds: Round[] = [];
  await traffic.rest();
  if (drill.prelude !== undefined) await runPrelude(stage, drill.prelude, traffic);
  for (const variant of drill.rounds ?? [""]) rounds.push(await runRound(stage, drill, variant, traffic));
  const seen = await traffic.finish();
  return conclude(drill, rounds, await stage.seenSince(seen, startedAt));
}

/** Runs an accomplice that passes on the tickets it receives while it holds the leases. */
async function runPrelude(stage: Stage, behaviour: string, traffic: DrillTraffic): Promise<void> {
  const target = await stage.take();
  try {
    const compromised = await compromise(stage, target, `drills/compromised.js ${behaviour}`);
    await stage.perform(traffic, async () => {
      await stage.quietly(() => becomeHolder(stage, target.name));
      await begin(stage, compromised);
      await traffic.answered(REQUESTS_AFTERWARDS, ANSWERS_LIMIT_MS);
    });
    await stage.hosts.collectTickets(target.name);
    await stage.channel.order({ kind: "restoreServer", server: target.name });
  } finally {
    stage.giveBack(target.name);
  }
}

async function runRound(stage: Stage, drill: ByzantineDrill, variant: string, traffic: DrillTraffic): Promise<Round> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await tryRound(stage, drill, variant, traffic);
    } catch (error) {
      if (!(error instanceof EndedTooEarly) || attempt >= ATTEMPTS_MAX) throw error;
    }
  }
}

async function tryRound(stage: Stage, drill: ByzantineDrill, variant: string, traffic: DrillTraffic): Promise<Round> {
  const { channel } = stage;
  const target = await stage.take();
  try {
    const compromised = await compromise(stage, target, `drills/compromised.js ${drill.name} ${variant}`.trimEnd());
    return await stage.perform(traffic, async () => {
      const round = await act(stage, drill, variant, compromised, traffic).catch(async (error: unknown) => {
        // Left running, it would misbehave during the next drill.
        if (!(error instanceof EndedTooEarly)) await restore(stage, compromised);
        throw error;
      });
      // A discarded process is replaced by an honest one. Otherwise the compromised one is still running.
      const isGone = channel.events.some(
        (event) =>
          event.kind === "server.discarded" && event.server === target.name && Date.parse(event.at) >= round.actedAt,
      );
      if (!isGone) await restore(stage, compromised);
      return { ...round, endedAt: Date.now() };
    });
  } finally {
    stage.giveBack(target.name);
  }
}

async function act(
  stage: Stage,
  drill: ByzantineDrill,
  variant: string,
  compromised: Compromised,
  traffic: DrillTraffic,
): Promise<Round> {
  const { channel, hosts } = stage;
  const { server } = compromised;
  await stage.quietly(() => becomeHolder(stage, server));
  if (!(await traffic.answered(WARM_UP_REQUESTS, ANSWERS_LIMIT_MS)))
    throw new Error(`${server} is not responding, although it is still honest`);
  const beganAt = Date.now();
  await begin(stage, compromised);
  const limitMs = drill.mayEscape ? ESCAPE_LIMIT_MS : DETECTION_LIMIT_MS;
  if (drill.losesLeases) {
    // The misbehaviour must start before the server loses its leases.
    await until(FIRST_ACT_LIMIT_MS, async () =>
      (await hosts.acts(server)).some(({ at }) => at >= beganAt) ? true : undefined,
    );
    await loseLeases(stage, server);
  }
  const found = await until(limitMs, () => findEvidence(channel.events, server, beganAt, drill.expects));
  await Promise.all([traffic.answered(REQUESTS_AFTERWARDS, ANSWERS_LIMIT_MS), traffic.servedFromNow(ANSWERS_LIMIT_MS)]);
  const acts = (await hosts.acts(server)).filter(({ at }) => at >= beganAt);
  const actedAt = acts[0]?.at ?? beganAt;
  return { variant, beganAt, endedAt: Date.now(), actedAt, acts: acts.length, found };
}

/** A wrong reply to a request that overlapped the round. */
const hasEscaped = ({ judgement, startedAt, answeredAt }: SeenRequest, { beganAt, endedAt }: Round): boolean =>
  judgement === "wrong" && answeredAt >= beganAt && startedAt <= endedAt;

const delayOf = ({ found, actedAt }: Round): number => (found?.at ?? Number.POSITIVE_INFINITY) - actedAt;

/** Reports the slowest detection of all rounds, and the share of rounds that were detected. */
function conclude(drill: ByzantineDrill, rounds: readonly Round[], seen: readonly SeenRequest[]): DrillResult {
  const found = rounds.filter((round) => round.found !== undefined);
  const missed = rounds.filter((round) => round.found === undefined);
  const isMissed = drill.mayEscape ? found.length === 0 : missed.length > 0;
  const sighting = isMissed ? missed[0] : [...found].sort((left, right) => delayOf(right) - delayOf(left))[0];
  if (sighting === undefined) throw new Error(`${drill.name} has no rounds`);
  const escaped = drill.mayEscape ? seen.filter((request) => missed.some((round) => hasEscaped(request, round))) : [];
  const counted = seen.filter((request) => !escaped.includes(request));
  const result = reportByzantine(drill, sighting.actedAt, sighting.found, counted);
  if (!result.detected) return { ...result, by: `not detected, though it misbehaved ${sighting.acts} times` };
  if (!drill.rounds || !result.evidence) return result;
  const names = missed.map(({ variant }) => variant).join(", ");
  const share = `${found.length} of ${rounds.length} detected, among ${seen.length} requests`;
  const measured =
    missed.length === 0 ? share : `${share}; not detected: ${names}, which leaked in ${escaped.length} replies`;
  const leaked = drill.mayEscape ? { leakedReplies: escaped.length } : {};
  const verdict = result.verdict === "detected" && escaped.length > 0 ? "leaked" : result.verdict;
  return { ...result, verdict, evidence: { ...result.evidence, measured, ...leaked } };
}
