/**
 * Plans moves of servers between nodes, to empty a node or to spread the groups over failure domains. Pure.
 *
 * A server keeps its name when it moves, but not its files: it is stopped, started on the other node, and copies its state
 * from the rest of its group. Servers move one at a time. `moveObstacle` decides whether a move is safe, both for the preview
 * and immediately before each move.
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

const without = (placement: readonly Placement[], server: ServerName): Placement[] =>
  placement.filter((each) => each.server !== server);

const moved = (placement: readonly Placement[], { server, to }: Move): Placement[] =>
  placement.map((each) => (each.server === server ? { ...each, node: to } : each));

/** Why this server cannot be moved now; undefined if it can. */
export function moveObstacle(
  { server, component }: Pick<Move, "server" | "component">,
  { placement, ready, mayLoseLogs }: Omit<MoveSituation, "nodes">,
): Blocker | undefined {
  const others = without(placement, server).filter((each) => each.component === component);
  const missing = others.map((each) => each.server).filter((name) => !ready.includes(name));
  const left = others.length - missing.length;
  const isReady = ready.includes(server);
  const unavailable = `${missing.join(", ")} ${missing.length === 1 ? "is" : "are"} not ready`;
  const bringBack = `Bring ${missing.join(", ")} back first.`;
  const add = (count: number): string => `Add servers first: redoubt degree apply ${component} --count ${count}`;
  if (keepsState(component)) {
    const { quorum } = degreeStatus(component, others.length + 1, 0, false);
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
  if (component !== "traffic-regulator" || mayLoseLogs) return undefined;
  return {
    sentence: `No running regulator has a copy of the request logs, blocks and signatures of ${server}.`,
    remedy: "Bring a regulator back first, or accept their loss with --force.",
  };
}

function planningOf(situation: MoveSituation, moves: Move[], unplaced: readonly Blocker[]): MovePlanning {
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

function noRoomFor(placed: Omit<Placement, "node">, nodes: readonly PlaceableNode[], to: string | undefined): Blocker {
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

/** Moves as few servers as it takes to put each on a node with its role, and to spread each group evenly. */
export function planRebalance(situation: MoveSituation): MovePlanning {
  const moves: Move[] = [];
  let { placement } = situation;
  for (;;) {
    const unmoved = inMoveOrder(placement).filter(({ server }) => moves.every((move) => move.server !== server));
    const [move] = unmoved.flatMap((placed) => improvementOf(placed, situation.nodes, placement) ?? []);
    if (move === undefined) return planningOf(situation, moves, []);
    moves.push(move);
    placement = moved(placement, move);
  }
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
