/** The real gate over groups of servers that are described by one letter each. */
import type { ServerComponent } from "@redoubt/protocol";
import { DisruptionGate, type GateParts } from "../membership/disruption-gate.ts";

const LETTERS: Record<string, object> = {
  up: {},
  down: { state: "down" },
  starting: { state: "starting" },
  "not ready": { unready: "it is behind" },
  "fetching its history": { counters: { lacksHistoryThrough: 90 } },
  "building its database": { counters: { rebuilding: 1 } },
  "rejoining after a restart": { counters: { isRejoining: 1 } },
  "indexing its objects": { counters: { indexesBuilding: 2 } },
  "ordered to restart": { incarnation: "2" },
  "ended by an administrator": { ended: "stopped" },
  convicted: {},
  "joining in a degree change": { state: "starting" },
  "temporary, without history": { counters: { rebuilding: 1 } },
};

/** A letter is the first of a description above. The first server that is up is its group's primary. */
export function gateOver(groups: Partial<Record<ServerComponent, string>>, primaryCounters: object = {}) {
  const views = Object.entries({ "state-master": "uuu", ...groups }).flatMap(([component, letters]) =>
    [...letters].map((letter, index) => {
      const described = Object.entries(LETTERS).find(([name]) => name[0] === letter);
      const [, { counters, ...fields }] = described as [string, { counters?: object }];
      const role = index === letters.search(/[^dsj]/) ? "primary" : "backup";
      const health = { incarnation: "1.a", role, counters: { ...primaryCounters, ...counters } };
      const placed = { server: `${component}-${index + 1}`, component, node: "node-1", incarnation: "1" };
      return { ...placed, letter, state: "up", report: { incarnation: "1.a" }, health, ...fields };
    }),
  );
  const find = (name: string) => views.find(({ server }) => server === name);
  const named = (letter: string) => views.filter((view) => view.letter === letter).map(({ server }) => server);
  const records = named("c").map((server) => ({ server, isProved: true, state: "waiting" }));
  const gate = new DisruptionGate({
    cluster: { settings: { acceptanceFaultsTolerated: "1" } },
    memory: { value: { convictions: { records } } },
    registry: {
      server: find,
      node: () => ({ state: "up" }),
      of: (component: string) => views.filter((view) => view.component === component),
    },
    membership: { find },
    degrees: () => ({
      changeTo: ({ server }: { server: string }) => (named("j").includes(server) ? "joining" : undefined),
      surge: { serversOf: () => named("t") },
    }),
  } as unknown as GateParts);
  return { gate, find };
}
