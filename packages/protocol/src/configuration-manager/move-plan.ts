/**
 * Plans moves of servers between nodes, to empty a node or to spread the groups over failure domains. Pure.
 *
 * A server keeps its name when it moves, but not its files: it is stopped, started on the other node, and copies its state
 * from the rest of its group. Servers move one at a time. A plan is refused if one of its moves is unsafe as things are. The
 * manager's gate decides again immediately before each move.
 */
import type { ServerName } from "@redoubt/shared";
import { type Blocker, keepsState, noSuitableNode } from "./degree-plan.ts";
import { degreeStatus } from "./degree-status.ts";
import { type DomainTolerance, domainTolerance } from "./failure-domains.ts";
import {
  causeOfNoNode,
  chooseNode,
  domainOf,
  isForExecutionOnly,
  machineOf,
  type PlaceableNode,
  type Placement,
  type ServerComponent,
  serverNumber,
  suitableNodes,
} from "./placement.ts";

export interface Move {
  readonly server: ServerName;
  readonly component: ServerComponent;
  readonly from: string;
  readonly to: string;
}

export interface MoveSituation {
  readonly nodes: readonly PlaceableNode[];
  readonly placement: readonly Placement[];
  /** The servers that are up and count towards their group's quorum. */
  readonly ready: readonly ServerName[];
  /** The administrator accepts that the request logs of a lost regulator are gone. */
  readonly mayLoseLogs?: boolean | undefined;
}

export interface MovePlanning {
  readonly moves: Move[];
  readonly blockers: Blocker[];
  readonly warnings: string[];
  /** Once all moves are made. */
  readonly after: DomainTolerance;
}

export interface Removal {
  readonly node: string;
  /** The node that takes all its servers; absent: the best one for each. */
  readonly to?: string | undefined;
}

/** Servers that are quick to move go first, and managers last, because one of them runs the moves. */
const MOVE_ORDER: readonly ServerComponent[] = [
  "traffic-regulator",
  "execution-server",
  "acceptance-test-server",
  "state-master",
  "state-replica",
  "configuration-manager",
];

const inMoveOrder = (placement: readonly Placement[]): Placement[] =>
  [...placement].sort(
    (left, right) =>
      MOVE_ORDER.indexOf(left.component) - MOVE_ORDER.indexOf(right.component) ||
      serverNumber(right.server) - serverNumber(left.server),
  );

/** The server's node has been revoked. */
const isStranded = (nodes: readonly PlaceableNode[], { node }: Placement): boolean =>
  nodes.every(({ name }) => name !== node);

const without = (placement: readonly Placement[], server: ServerName): Placement[] =>
  placement.filter((each) => each.server !== server);

const moved = (placement: readonly Placement[], { server, to }: Move): Placement[] =>
  placement.map((each) => (each.server === server ? { ...each, node: to } : each));

/** Why this server cannot be moved now; undefined if it can. */
export function moveObstacle(
  move: Pick<Move, "server" | "component">,
  situation: Omit<MoveSituation, "nodes">,
): Blocker | undefined {
  const [{ server, component }, { placement, ready }] = [move, situation];
  const others = without(placement, server).filter((each) => each.component === component);
  const missing = others.map((each) => each.server).filter((name) => !ready.includes(name));
  const left = others.length - missing.length;
  const isReady = ready.includes(server);
  const unavailable = `${missing.join(", ")} ${missing.length === 1 ? "is" : "are"} not ready`;
  const bringBack = `Bring ${missing.join(", ")} back first.`;
  const add = (count: number): string => `Add servers first: redoubt degree apply ${component} --count ${count}`;
  if (keepsState(component)) {
    const { quorum } = degreeStatus(component, others.length + 1, 0, { collocated: false });
    const restore = "If that is impossible, restore a backup.";
    if (others.length === 0)
      return {
        sentence: `${server} has the only copy of its data.`,
        remedy: isReady ? add(3) : `Bring it back first. ${restore}`,
      };
    if (left < quorum)
      return {
        sentence: `Moving ${server} would lose the quorum of ${quorum}, and can lose data: ${unavailable}.`,
        remedy: isReady ? bringBack : `${bringBack} ${restore}`,
      };
    return undefined;
  }
  if (left > 0) return undefined;
  if (isReady) {
    const sentence = `${server} is the only ${component} that is ready, so nothing could take over while it moves.`;
    return { sentence, remedy: others.length === 0 ? add(2) : bringBack };
  }
  return logsObstacle(move, situation);
}

/** A regulator starts without its files, so another one must have its logs. */
export function logsObstacle(
  { server, component }: Pick<Move, "server" | "component">,
  { placement, ready, mayLoseLogs }: Omit<MoveSituation, "nodes">,
): Blocker | undefined {
  const hasCopy = without(placement, server).some(
    (each) => each.component === component && ready.includes(each.server),
  );
  if (component !== "traffic-regulator" || mayLoseLogs || hasCopy) return undefined;
  return {
    sentence: `No running regulator has a copy of the request logs, blocks and signatures of ${server}.`,
    remedy: "Bring a regulator back first, or accept their loss with --force.",
  };
}

export function planningOf(situation: MoveSituation, moves: Move[], unplaced: readonly Blocker[]): MovePlanning {
  const blockers = [...unplaced];
  let { placement, ready } = situation;
  for (const move of moves) {
    const obstacle = moveObstacle(move, { ...situation, placement, ready });
    if (obstacle) blockers.push(obstacle);
    else ready = [...ready, move.server];
    placement = moved(placement, move);
  }
  const after = domainTolerance({ nodes: situation.nodes, placement });
  const copying = moves.filter(({ server, component }) => keepsState(component) && situation.ready.includes(server));
  const warnings = [
    copying.length > 0 && "While a replica or master copies its state, its group tolerates one fault less.",
    moves.some(({ component }) => component === "traffic-regulator") &&
      "A traffic regulator changes its address. Update your load balancer.",
    moves.some(({ component }) => component === "configuration-manager") &&
      "A configuration manager moves, and its console with it. The old host may keep a copy of the cluster's secrets.",
    ...after.risks.map(({ sentence }) => `Afterwards: ${sentence}`),
  ].filter((warning) => warning !== false);
  const distinct = new Map(blockers.map((blocker) => [blocker.sentence, blocker]));
  return { moves, blockers: [...distinct.values()], warnings, after };
}

/** Moves every server off one node. */
export function planRemoval(situation: MoveSituation, { node, to }: Removal): MovePlanning {
  const staying = situation.nodes.filter(({ name }) => name !== node);
  const nodes = staying.map((each) => (to === undefined || each.name === to ? each : { ...each, isClosed: true }));
  const moves: Move[] = [];
  const unplaced: Blocker[] = [];
  let { placement } = situation;
  for (const { server, component } of inMoveOrder(placement.filter((each) => each.node === node))) {
    const target = chooseNode(nodes, without(placement, server), { server, component });
    if (target === undefined) {
      unplaced.push(noRoomFor({ server, component }, nodes, to));
      continue;
    }
    const move = { server, component, from: node, to: target.name };
    moves.push(move);
    placement = moved(placement, move);
  }
  const planning = planningOf(situation, moves, unplaced);
  const isDedicated = (name: string): boolean =>
    situation.nodes.some((each) => each.name === name && isForExecutionOnly(each));
  if (moves.some((move) => move.component === "execution-server" && isDedicated(node) && !isDedicated(move.to)))
    planning.warnings.push("Execution servers will share their hosts with trusted servers again.");
  return planning;
}

export function noRoomFor(
  placed: Omit<Placement, "node">,
  nodes: readonly PlaceableNode[],
  to: string | undefined,
): Blocker {
  const { server, component } = placed;
  if (to !== undefined)
    return {
      sentence: `${to} cannot take ${server}: it is down, has no free slot, or may not run a ${component}.`,
      remedy: "Choose another node, or leave the choice to the manager.",
    };
  return (
    noSuitableNode({ component, ...causeOfNoNode(nodes, placed) }) ?? {
      sentence: `No node that may run ${server} has a free slot.`,
      remedy: "Add a host, or lower a degree.",
    }
  );
}

/** Places each server of a revoked node on the best node, unless `accepts` refuses that move. */
function placeStranded(
  { nodes, placement: before }: MoveSituation,
  accepts: (move: Move, target: PlaceableNode, others: readonly Placement[]) => boolean,
): Move[] {
  const moves: Move[] = [];
  let placement = before;
  for (const { server, component, node } of inMoveOrder(before.filter((placed) => isStranded(nodes, placed)))) {
    const others = without(placement, server);
    const target = chooseNode(nodes, others, { server, component });
    const move = target && { server, component, from: node, to: target.name };
    if (!target || !move || !accepts(move, target, others)) continue;
    moves.push(move);
    placement = moved(placement, move);
  }
  return moves;
}

/**
 * The moves off revoked nodes that need nobody's consent: they are safe, crowd no failure domain more than the old one was,
 * and keep execution servers on hosts of their own. The other servers wait for a replacement host.
 * @param revoked the records of revoked nodes, oldest first
 */
export function planRecovery(situation: MoveSituation, revoked: readonly PlaceableNode[]): Move[] {
  const domains = new Map([...revoked, ...situation.nodes].map((node) => [node.name, domainOf(node)]));
  const peersIn = (domain: string | undefined, { component }: Move, others: readonly Placement[]): number =>
    others.filter((each) => each.component === component && domains.get(each.node) === domain).length;
  return placeStranded(situation, (move, target, others) => {
    const home = revoked.findLast(({ name }) => name === move.from);
    if (home === undefined || moveObstacle(move, situation) !== undefined) return false;
    if (move.component === "execution-server" && isForExecutionOnly(home) && !isForExecutionOnly(target)) return false;
    const peersBefore = peersIn(domainOf(home), move, without(situation.placement, move.server));
    return peersIn(domainOf(target), move, others) <= peersBefore;
  });
}

/** Moves as few servers as it takes to put each on a node with its role, and to spread each group evenly. */
export function planRebalance(situation: MoveSituation): MovePlanning {
  const moves = placeStranded(situation, () => true);
  let placement = moves.reduce(moved, situation.placement);
  for (;;) {
    const unmoved = inMoveOrder(placement).filter(({ server }) => moves.every((move) => move.server !== server));
    const [move] = unmoved.flatMap((placed) => improvementOf(placed, situation.nodes, placement) ?? []);
    if (move === undefined) break;
    moves.push(move);
    placement = moved(placement, move);
  }
  const planning = planningOf(situation, moves, []);
  for (const placed of placement.filter((each) => isStranded(situation.nodes, each)))
    planning.warnings.push(`${placed.server} stays down. ${noRoomFor(placed, situation.nodes, undefined).sentence}`);
  return planning;
}

/** A server on a node that is down stays: only an administrator knows whether that node will be back. */
function improvementOf(
  { server, component, node }: Placement,
  nodes: readonly PlaceableNode[],
  placement: readonly Placement[],
): Move | undefined {
  const home = nodes.find(({ name }) => name === node);
  if (home === undefined || home.isClosed) return undefined;
  const others = without(placement, server);
  const target = chooseNode(nodes, others, { server, component });
  if (target === undefined) return undefined;
  const peers = others
    .filter((each) => each.component === component)
    .flatMap((each) => nodes.filter(({ name }) => name === each.node));
  const gain = (placeOf: (node: PlaceableNode) => string): number =>
    peers.filter((peer) => placeOf(peer) === placeOf(home)).length -
    peers.filter((peer) => placeOf(peer) === placeOf(target)).length;
  const isMisplaced = !suitableNodes(nodes, { server, component }).includes(home);
  const isBetter = (gain(domainOf) || gain(machineOf)) > 0;
  return isMisplaced || isBetter ? { server, component, from: node, to: target.name } : undefined;
}
