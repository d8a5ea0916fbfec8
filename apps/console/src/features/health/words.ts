/** The metrics that can be charted over time, and how their values are formatted. Pure. */
import { parseAsStringLiteral } from "nuqs/server";
import { formatBytes, formatDuration } from "../../text/format.ts";
import { ranges } from "../../ui/ranges.ts";

export const subjects = [
  { value: "node-agent", label: "Nodes" },
  { value: "traffic-regulator", label: "Traffic regulators" },
  { value: "execution-server", label: "Execution servers" },
  { value: "acceptance-test-server", label: "Acceptance test servers" },
  { value: "state-replica", label: "State replicas" },
  { value: "state-master", label: "State masters" },
  { value: "configuration-manager", label: "Configuration managers" },
] as const;

export const healthChoice = {
  of: parseAsStringLiteral(subjects.map(({ value }) => value)).withDefault("node-agent"),
  range: parseAsStringLiteral(ranges.map(({ value }) => value)).withDefault("1h"),
};

export type Subject = (typeof subjects)[number]["value"];

export type FigureName = "cpu" | "memoryBytes" | "diskBytes" | "requestMs" | "writeMs" | "lagMs";

export interface Figure {
  readonly name: FigureName;
  readonly title: string;
  /** The metric's description, for a node and for a server. */
  readonly what: { readonly node: string; readonly server: string };
  readonly format: (value: number) => string;
}

/** 0.123 → "12.3 %". */
const formatShare = (share: number): string => `${(share * 100).toFixed(share < 0.0995 ? 1 : 0)} %`;

/** A tenth of a millisecond matters for a disk. */
const formatShortTime = (ms: number): string => (ms < 10 ? `${ms.toFixed(1)} ms` : formatDuration(ms));

export const figures: readonly Figure[] = [
  {
    name: "cpu",
    title: "CPU",
    what: { node: "share of all cores", server: "100 % is one core" },
    format: formatShare,
  },
  {
    name: "memoryBytes",
    title: "Memory",
    what: { node: "in use on the machine", server: "of the process and its workers" },
    format: formatBytes,
  },
  {
    name: "diskBytes",
    title: "Disk",
    what: { node: "in use on the data folder’s disk", server: "journal size" },
    format: formatBytes,
  },
  {
    name: "requestMs",
    title: "Request latency",
    what: { node: "", server: "99th percentile" },
    format: formatShortTime,
  },
  {
    name: "writeMs",
    title: "Disk sync latency",
    what: { node: "", server: "mean time to make a write durable" },
    format: formatShortTime,
  },
  {
    name: "lagMs",
    title: "Event loop lag",
    what: { node: "maximum, of the node agent", server: "maximum" },
    format: formatShortTime,
  },
];
