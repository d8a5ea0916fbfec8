/**
 * Chooses which servers a seed compromises, with which behaviours and for how long: any number of execution servers and
 * up to t replicas. In the basic configuration, one acceptance test server may also stay silent.
 */
import {
  COLLUDING_REPLICAS,
  executionAdversaries,
  REPLICA_ADVERSARIES,
  type SeededAdversaryFactory,
  SPLITTING_ADVERSARIES,
  shellAdversaries,
  silentAcceptance,
  WORKER_ADVERSARIES,
} from "@redoubt/adversary";
import type { ServerName } from "@redoubt/shared";
import type { ClusterShape } from "../cluster/cluster.ts";
import type { SeededRandom } from "../random.ts";

export interface Cast {
  /** By "server/life". */
  readonly intruders: ReadonlyMap<string, readonly SeededAdversaryFactory[]>;
  /** Byzantine replicas and acceptance test servers, in all their incarnations. */
  readonly liars: ReadonlyMap<ServerName, readonly SeededAdversaryFactory[]>;
  /** The Byzantine replicas collude with the intruders. */
  readonly isPlot: boolean;
  /** Enough processes lie in shadow runs to frame a client (ADR 0004). */
  readonly mayFrame: boolean;
}

export function castUsual(random: SeededRandom, shape: ClusterShape, replicas: readonly ServerName[]): Cast {
  const isPlot = random.chance(0.35);
  const intruders = chooseIntruders(random.fork("intruders"), shape, isPlot);
  const liars = chooseLiars(random.fork("liars"), replicas, shape.faultsTolerated, isPlot);
  return { intruders, liars, isPlot, mayFrame: false };
}

/**
 * Compromises some processes from their start, with one or several behaviours. Never all incarnations of all servers,
 * or no honest one would be left to serve.
 */
function chooseIntruders(
  random: SeededRandom,
  shape: ClusterShape,
  isPlot: boolean,
): Map<string, SeededAdversaryFactory[]> {
  const intruders = new Map<string, SeededAdversaryFactory[]>();
  if (!isPlot && random.chance(0.4)) return intruders;
  for (let count = 1 + random.below(shape.executionServers > 2 ? 2 : 1); count > 0; count--) {
    const server = `execution-server-${1 + random.below(shape.executionServers)}`;
    const behaviours = several(random, executionAdversaries(server), 0.3);
    // Accomplices matter most when members received different variants.
    if (isPlot && random.chance(0.7)) behaviours.push(random.pick(SPLITTING_ADVERSARIES));
    for (let life = 1; life <= (random.chance(0.3) ? 2 : 1); life++) intruders.set(`${server}/${life}`, behaviours);
  }
  return intruders;
}

/** At most t replicas lie, in all their incarnations; in a plot they collude with the compromised execution servers. */
function chooseLiars(
  random: SeededRandom,
  replicas: readonly ServerName[],
  faultsTolerated: number,
  isPlot: boolean,
): Map<ServerName, readonly SeededAdversaryFactory[]> {
  const liars = new Map<ServerName, readonly SeededAdversaryFactory[]>();
  if (!isPlot && random.chance(0.4)) return liars;
  const count = isPlot && random.chance(0.7) ? faultsTolerated : 1 + random.below(faultsTolerated);
  while (liars.size < count) {
    const server = random.pick(replicas);
    const behaviours = several(random, isPlot ? COLLUDING_REPLICAS : REPLICA_ADVERSARIES, isPlot ? 0.5 : 0.2);
    liars.set(server, isPlot && random.chance(0.2) ? [...behaviours, random.pick(REPLICA_ADVERSARIES)] : behaviours);
  }
  return liars;
}

/** Picks one item, then keeps adding another with probability `more`. */
function several<Item>(random: SeededRandom, items: readonly Item[], more: number): Item[] {
  const chosen = new Set<Item>([random.pick(items)]);
  while (chosen.size < 3 && random.chance(more)) chosen.add(random.pick(items));
  return [...chosen];
}

/**
 * How many processes may also lie in shadow runs without being able to frame a client: one compromised shell that
 * spoils an attempt and two that lie in its shadow runs make three distinct processes (ADR 0004).
 */
const LYING_WORKERS_MAX = 1;
const BEHAVIOURS_MAX = 4;

/**
 * Compromises most execution servers for several incarnations, each with two to four intermittent behaviours, while t
 * replicas lie.
 */
export function castMixed(random: SeededRandom, shape: ClusterShape, replicas: readonly ServerName[]): Cast {
  const draw = random.fork("mixed cast");
  const isPlot = draw.chance(0.6);
  const mayFrame = draw.chance(0.25);
  return {
    intruders: mixIntruders(draw, shape, mayFrame ? Number.POSITIVE_INFINITY : LYING_WORKERS_MAX),
    liars: mixLiars(draw, shape, replicas, isPlot),
    isPlot,
    mayFrame,
  };
}

function mixIntruders(
  random: SeededRandom,
  { executionServers }: ClusterShape,
  lyingWorkers: number,
): Map<string, readonly SeededAdversaryFactory[]> {
  const intruders = new Map<string, readonly SeededAdversaryFactory[]>();
  let lying = 0;
  for (let server = 1; server <= executionServers; server++) {
    if (!random.chance(0.75)) continue;
    const name = `execution-server-${server}`;
    // The last incarnations are honest, so that requests are eventually served.
    for (let life = 1 + random.below(3); life >= 1; life--) {
      const lies = lying < lyingWorkers && random.chance(0.6);
      if (lies) lying++;
      intruders.set(`${name}/${life}`, mix(random, shellAdversaries(name), lies ? WORKER_ADVERSARIES : []));
    }
  }
  return intruders;
}

/** Two to four behaviours, including one or two worker behaviours if any are available. */
function mix(
  random: SeededRandom,
  shell: readonly SeededAdversaryFactory[],
  worker: readonly SeededAdversaryFactory[],
): SeededAdversaryFactory[] {
  const chosen = new Set<SeededAdversaryFactory>();
  const count = 2 + random.below(BEHAVIOURS_MAX - 1);
  if (worker.length > 0) for (let each = 1 + random.below(2); each > 0; each--) chosen.add(random.pick(worker));
  while (chosen.size < count) chosen.add(random.pick(shell));
  return [...chosen].sort(() => random() - 0.5);
}

function mixLiars(
  random: SeededRandom,
  shape: ClusterShape,
  replicas: readonly ServerName[],
  isPlot: boolean,
): Map<ServerName, readonly SeededAdversaryFactory[]> {
  const liars = new Map<ServerName, readonly SeededAdversaryFactory[]>();
  const lies = isPlot ? [...COLLUDING_REPLICAS, ...REPLICA_ADVERSARIES] : REPLICA_ADVERSARIES;
  while (liars.size < shape.faultsTolerated) liars.set(random.pick(replicas), mix(random, lies, []));
  if (shape.profile === "basic" && random.chance(0.5))
    liars.set(`acceptance-test-server-${1 + random.below(shape.acceptanceTestServers)}`, [silentAcceptance]);
  return liars;
}
