/**
 * Fault tolerance counted by failure domain: the servers of one domain fail together, however many they are. The local
 * nodes of one machine are one domain. Pure.
 */
import { SERVER_COMPONENTS, type ServerName } from "@redoubt/shared";
import { degreeStatus, type Testers } from "./degree-status.ts";
import { domainOf, FIRST_MACHINE, type PlaceableNode, type Placement, type ServerComponent } from "./placement.ts";

export interface Layout extends Pick<Testers, "acceptanceFaults"> {
  readonly nodes: readonly PlaceableNode[];
  readonly placement: readonly Placement[];
  /** Servers that do not count at present. */
  readonly down?: readonly ServerName[];
}

/** How one component's servers are spread over failure domains. */
export interface Spread {
  /** The domains that have any of its servers. */
  readonly domains: number;
  /** How many domains may fail at once, whichever they are. */
  readonly toleratedNow: number;
  readonly toleratedByDesign: number;
  /** The domains whose loss alone leaves it below its quorum, even if all other servers are up. */
  readonly critical: string[];
}

/** What the loss of one failure domain would do. */
export interface DomainRisk {
  readonly domain: string;
  readonly components: ServerComponent[];
  readonly stopsService: boolean;
  readonly losesData: boolean;
  readonly sentence: string;
}

export interface DomainTolerance {
  /** The domains that have any server. */
  readonly count: number;
  /** How many domains may fail at once without stopping the service. */
  readonly toleratedNow: number;
  readonly toleratedByDesign: number;
  readonly groups: Partial<Record<ServerComponent, Spread>>;
  readonly risks: DomainRisk[];
}

const pluralOf = (component: ServerComponent): string => `${component.replaceAll("-", " ")}s`;
const countOf = (count: number): string => `${count} failure domain${count === 1 ? "" : "s"}`;
const nameOf = (domain: string): string => (domain === FIRST_MACHINE ? `the first machine (${domain})` : domain);
/** Requests do not need a manager. */
const isNeededToServe = (component: ServerComponent): boolean => component !== "configuration-manager";
/** A verified change or a decision may be on no more servers than a quorum. */
const holdsData = (component: ServerComponent): boolean =>
  component === "state-replica" || component === "state-master";

function countByDomain(nodes: readonly PlaceableNode[], servers: readonly Placement[]): Map<string, number> {
  const domains = new Map(nodes.map((node) => [node.name, domainOf(node)]));
  const counts = new Map<string, number>();
  for (const { node } of servers) {
    const domain = domains.get(node) ?? node;
    counts.set(domain, (counts.get(domain) ?? 0) + 1);
  }
  return counts;
}

/** The worst case is that the fullest domains fail. */
function domainsToSpare(counts: ReadonlyMap<string, number>, quorum: number): number {
  const sizes = [...counts.values()].sort((left, right) => right - left);
  let left = sizes.reduce((sum, size) => sum + size, 0);
  let spared = 0;
  for (const size of sizes) {
    left -= size;
    if (left < quorum) break;
    spared++;
  }
  return spared;
}

export function spreadOf(
  component: ServerComponent,
  { nodes, placement, down = [], acceptanceFaults }: Layout,
): Spread {
  const servers = placement.filter((each) => each.component === component);
  const { quorum } = degreeStatus(component, servers.length, servers.length, { collocated: false, acceptanceFaults });
  const all = countByDomain(nodes, servers);
  const live = servers.filter(({ server }) => !down.includes(server));
  return {
    domains: all.size,
    toleratedNow: domainsToSpare(countByDomain(nodes, live), quorum),
    toleratedByDesign: domainsToSpare(all, quorum),
    critical: [...all].filter(([, count]) => servers.length - count < quorum).map(([domain]) => domain),
  };
}

function consequenceOf(components: readonly ServerComponent[]): string {
  if (components.some(holdsData)) return "would stop the service and can lose data";
  if (components.includes("traffic-regulator")) return "would stop the service and lose the request logs";
  return components.some(isNeededToServe)
    ? "would stop the service"
    : "would stop administration, alerts and the restart of servers";
}

/** One sentence about a group, for the preview of a change. */
export function describeSpread(component: ServerComponent, { domains, toleratedByDesign, critical }: Spread): string {
  const where = `The ${pluralOf(component)} are then in ${countOf(domains)}`;
  return critical.length === 0
    ? `${where} and survive the loss of any ${toleratedByDesign}.`
    : `${where}. Losing ${critical.map(nameOf).join(" or ")} ${consequenceOf([component])}.`;
}

export function domainTolerance(layout: Layout): DomainTolerance {
  const spreads = SERVER_COMPONENTS.map((component) => [component, spreadOf(component, layout)] as const).filter(
    ([, { domains }]) => domains > 0,
  );
  const serving = spreads.filter(([component]) => isNeededToServe(component)).map(([, spread]) => spread);
  const least = (counts: readonly number[]): number => (counts.length === 0 ? 0 : Math.min(...counts));
  const domains = [...countByDomain(layout.nodes, layout.placement).keys()];
  const risks = domains.flatMap((domain): DomainRisk[] => {
    const components = spreads.filter(([, { critical }]) => critical.includes(domain)).map(([component]) => component);
    if (components.length === 0) return [];
    const cause =
      domains.length === 1 ? "it runs every server" : `too few ${components.map(pluralOf).join(", ")} run elsewhere`;
    const sentence = `Losing ${nameOf(domain)} ${consequenceOf(components)}: ${cause}.`;
    const [stopsService, losesData] = [components.some(isNeededToServe), components.some(holdsData)];
    return [{ domain, components, stopsService, losesData, sentence }];
  });
  return {
    count: domains.length,
    toleratedNow: least(serving.map(({ toleratedNow }) => toleratedNow)),
    toleratedByDesign: least(serving.map(({ toleratedByDesign }) => toleratedByDesign)),
    groups: Object.fromEntries(spreads),
    risks,
  };
}
