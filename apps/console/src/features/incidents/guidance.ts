/** What an incident's page offers: buttons for the commands that its text names, and the charts that bear on it. Pure. */
import type { IncidentGroup } from "../../live/types.ts";

type Incident = Pick<IncidentGroup, "incidentId" | "kind" | "path" | "detail" | "asks" | "causes">;

/** The page that does what a command does. The first match counts. */
const pages: readonly (readonly [command: string, title: string, path: string])[] = [
  ["status --check", "View the servers", "/nodes#servers"],
  ["status", "See what it waits for", "/"],
  ["server violation", "Review the violations", "/isolation#confinement"],
  ["server conviction", "Follow the replacement", "/isolation#convictions"],
  ["repair", "Open the repairs", "/history"],
  ["backup", "Open the backups", "/storage"],
  ["history retention", "Open the retention", "/storage"],
  ["erasure hold", "Open the holds", "/erasure#holds"],
  ["app", "Roll back or deploy", "/applications"],
  ["effect", "Open the effects", "/effects"],
  ["node", "Manage the hosts", "/nodes"],
  ["degree", "Change the degrees", "/replication"],
];

/** Alerts end their advice with a command, for readers who are not in the console. */
export const withoutCommand = (asks: string): string => asks.replace(/ Use redoubt [^.]+\.$/, "");

const commandsIn = ({ detail, asks, causes }: Incident): string[] =>
  [asks, detail, causes.at(-1)?.text].flatMap((text) => text?.split(/\bredoubt /).slice(1) ?? []);

const pageOf = (path: string): string => path.split(/[?#]/)[0] ?? path;

/** The page where the incident is handled comes first. A command that leads there names its button. */
export function linksOf(incident: Incident): { title: string; path: string }[] {
  const { path, incidentId } = incident;
  const links = new Map<string, { title: string; path: string }>();
  if (path !== `/incidents/${incidentId}`) links.set(pageOf(path), { title: "Review", path });
  for (const text of commandsIn(incident)) {
    const [, title, page] = pages.find(([command]) => text.startsWith(command)) ?? [];
    if (title && page) links.set(pageOf(page), { title, path: links.get(pageOf(page))?.path ?? page });
  }
  return [...links.values()];
}

export type TrafficChart = "requests" | "errors" | "latency" | "unsafe";
export type Charts = { traffic: readonly TrafficChart[] } | { ofNodes: "cpu" | "diskBytes" };

const failures: Charts = { traffic: ["errors", "latency"] };
const load: Charts = { traffic: ["latency", "requests"] };
const disks: Charts = { ofNodes: "diskBytes" };

const chartsByKind: ReadonlyMap<string, Charts> = new Map<string, Charts>([
  ["outage", failures],
  ["database-down", failures],
  ["nodes-needed", failures],
  ["acceptance-test-suspect", failures],
  ["operation-slow", load],
  ["held-back", load],
  ["machine-too-slow", { ofNodes: "cpu" }],
  ["disk-low", disks],
  ["disk-full", disks],
  ["disk-unwritable", disks],
  ["retention-failed", disks],
]);

/** Null if no chart says anything about it, such as for a failed backup. */
export function chartsOf({ kind, path }: Pick<Incident, "kind" | "path">): Charts | null {
  const known = chartsByKind.get(kind ?? "");
  if (known) return known;
  if (path.startsWith("/quarantine"))
    return { traffic: [kind === "operation-fault" ? "errors" : "unsafe", "requests"] };
  if (path.startsWith("/requests")) return { traffic: ["errors", "requests"] };
  return /^\/(servers|nodes)\//.test(path) ? failures : null;
}
