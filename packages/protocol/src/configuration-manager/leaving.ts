/** Which servers leave a group that shrinks. Pure. */
import type { ServerName } from "@redoubt/shared";
import {
  compareInOrder,
  domainOf,
  machineOf,
  type PlaceableNode,
  type Placement,
  type ServerComponent,
  serverNumber,
} from "./placement.ts";

export interface LeavingQuestion {
  readonly component: ServerComponent;
  readonly target: number;
  readonly nodes: readonly PlaceableNode[];
  readonly placement: readonly Placement[];
  /** The names of the component's servers that are down. */
  readonly down?: readonly ServerName[];
  /** Those that run but do not count: they are not ready, cannot write, or are proved faulty. */
  readonly unsound?: readonly ServerName[];
  /** Servers that leave before others of the same health, such as those that a stopped change has added. */
  readonly preferred?: readonly ServerName[] | undefined;
}

export interface Leaving extends Placement {
  readonly why: string;
}

/** `redoubt up` starts it on the first node, where the manager's memory is. */
const FIRST_MANAGER = "configuration-manager-1";

/** Kubernetes removes only the highest-numbered pods of a StatefulSet. */
export const leavesByNumber = ({ nodes }: Pick<LeavingQuestion, "nodes">): boolean =>
  nodes.some(({ server }) => server !== undefined);

interface Criterion {
  readonly why: string;
  /** The server with the highest weight leaves. */
  readonly weigh: (placed: Placement, group: readonly Placement[]) => number;
}

function criteriaOf(question: LeavingQuestion): Criterion[] {
  const { nodes, down = [], unsound = [], preferred = [] } = question;
  const among = (servers: readonly ServerName[]): Criterion["weigh"] => {
    return ({ server }) => Number(servers.includes(server));
  };
  const sharing = (placeOf: (node: PlaceableNode) => string): Criterion["weigh"] => {
    const places = new Map(nodes.map((node) => [node.name, placeOf(node)]));
    return ({ node }, group) => group.filter((each) => places.get(each.node) === places.get(node)).length;
  };
  const byNumber = { why: "it has the highest number", weigh: ({ server }: Placement) => serverNumber(server) };
  if (leavesByNumber(question)) return [{ ...byNumber, why: "Kubernetes removes the highest-numbered pods" }];
  return [
    { why: "it is not ready", weigh: among([...down, ...unsound]) },
    { why: "it was added last", weigh: among(preferred) },
    { why: "it is down", weigh: among(down) },
    { why: "the first manager stays", weigh: ({ server }) => Number(server !== FIRST_MANAGER) },
    { why: "its failure domain has the most servers of this component", weigh: sharing(domainOf) },
    { why: "its host has the most servers of this component", weigh: sharing(machineOf) },
    { why: "its node has the most servers of this component", weigh: sharing(({ name }) => name) },
    byNumber,
  ];
}

/** Failed servers leave first. Among healthy ones, those leave whose loss keeps the group spread widest. */
export function chooseLeaving(question: LeavingQuestion): Leaving[] {
  const { component, target, placement, down = [] } = question;
  const criteria = criteriaOf(question);
  const leaving: Leaving[] = [];
  for (let group = placement.filter((each) => each.component === component); group.length > target;) {
    const [first, ...others] = group
      .map((placed) => ({ placed, weights: criteria.map(({ weigh }) => weigh(placed, group)) }))
      .sort((left, right) => compareInOrder(right.weights, left.weights));
    if (!first) break;
    const { server, node } = first.placed;
    const decisive = criteria.find((_, at) => others.some(({ weights }) => weights[at] !== first.weights[at]));
    const why = down.includes(server) ? "it is down" : (decisive?.why ?? "it is the last one");
    leaving.push({ server, component, node, why });
    group = group.filter((each) => each.server !== server);
  }
  return leaving.sort((left, right) => serverNumber(left.server) - serverNumber(right.server));
}
