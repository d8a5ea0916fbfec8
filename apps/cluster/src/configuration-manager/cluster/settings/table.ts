/**
 * The cluster settings: what `redoubt config`, the console and the flags of `redoubt up` can change after the first start.
 * Each value is a list of strings, and an empty list stands for the default. To add a setting, add its row here and
 * apply its option in `withOptions` (values.ts).
 */
import type { ServerComponent } from "@redoubt/shared";
import { allowsDrills, type ClusterFile } from "../../../runtime/configuration/cluster-file.ts";
import { BUDGET_USES, MEMORY_BUDGETS, type MemoryBudget } from "../../../runtime/configuration/memory-budgets.ts";

export interface Setting {
  /** The flag of `redoubt up` without its dashes, or a name for `--setting`. */
  readonly name: string;
  readonly description: string;
  readonly kind: "text" | "list" | "boolean" | "number";
  /** What applies without a value. */
  readonly fallback: string;
  /** Where the options of `redoubt up` hold it (launch/options.ts). */
  readonly option: readonly [section: string, key: string];
  readonly read: (cluster: ClusterFile) => string | readonly string[] | undefined;
  /** These servers get it with their order (membership/orders.ts), so they restart one at a time. */
  readonly restarts?: readonly ServerComponent[];
  /** In Kubernetes the chart sets it, from this value. */
  readonly helmValue?: string;
  /** The other half of a certificate and its key. */
  readonly partner?: string;
}

const restarts = ["traffic-regulator"] as const;

export const CLUSTER_SETTINGS: readonly Setting[] = [
  {
    name: "client-address",
    description: "The address on which the client API listens; 0.0.0.0 for all.",
    kind: "text",
    fallback: "127.0.0.1",
    option: ["door", "clientAddress"],
    read: ({ door }) => (door?.address === "127.0.0.1" ? undefined : door?.address),
    restarts,
    helmValue: "clients.service",
  },
  {
    name: "tls-cert",
    description: "The file with the client API's certificate chain (PEM), at the same path on every manager's host.",
    kind: "text",
    fallback: "no TLS",
    option: ["door", "tlsCert"],
    read: ({ door }) => door?.tls?.certificate,
    restarts,
    helmValue: "clients.tlsSecret",
    partner: "tls-key",
  },
  {
    name: "tls-key",
    description: "The file with the private key (PEM) of the client API's certificate.",
    kind: "text",
    fallback: "no TLS",
    option: ["door", "tlsKey"],
    read: ({ door }) => door?.tls?.key,
    restarts,
    helmValue: "clients.tlsSecret",
    partner: "tls-cert",
  },
  {
    name: "trust-proxy",
    description: "The proxies, or networks of proxies, that are trusted to report a client's address.",
    kind: "list",
    fallback: "none",
    option: ["door", "trustProxy"],
    read: ({ door }) => door?.trustedProxies,
    restarts,
    helmValue: "clients.trustedProxies",
  },
  {
    name: "public-url",
    description: "The public URL of the service, for links in its replies.",
    kind: "text",
    fallback: "none",
    option: ["door", "publicUrl"],
    read: ({ door }) => door?.publicUrl,
    restarts,
    helmValue: "clients.publicUrl",
  },
  {
    name: "user-issuer",
    description: "The OpenID Connect issuers whose tokens sign end users in, each as ISSUER=AUDIENCE.",
    kind: "list",
    fallback: "none",
    option: ["door", "userIssuer"],
    read: ({ door }) => door?.userIssuers?.map(({ issuer, audience }) => `${issuer}=${audience}`),
    restarts,
    helmValue: "clients.userIssuers",
  },
  {
    name: "admin-address",
    description: "The address of the HTTPS port for remote administration; 0.0.0.0 for all.",
    kind: "text",
    fallback: "closed",
    option: ["remote", "address"],
    read: ({ remote }) => remote?.address,
    helmValue: "admin",
  },
  {
    name: "admin-name",
    description: "The host names or addresses under which that port is reached. The first is used in links.",
    kind: "list",
    fallback: "the host's own",
    option: ["remote", "names"],
    read: ({ remote }) => remote?.names,
    helmValue: "admin.names",
  },
  {
    name: "admin-tls-cert",
    description: "The file with that port's certificate chain (PEM), at the same path on every manager's host.",
    kind: "text",
    fallback: "issued by the cluster",
    option: ["remote", "tlsCert"],
    read: ({ remote }) => remote?.tls?.certificate,
    helmValue: "admin.tlsSecret",
    partner: "admin-tls-key",
  },
  {
    name: "admin-tls-key",
    description: "The file with the private key (PEM) of that port's certificate.",
    kind: "text",
    fallback: "issued by the cluster",
    option: ["remote", "tlsKey"],
    read: ({ remote }) => remote?.tls?.key,
    helmValue: "admin.tlsSecret",
    partner: "admin-tls-cert",
  },
  {
    name: "open-metrics",
    description: "Whether that port serves /metrics without an API token.",
    kind: "boolean",
    fallback: "false",
    option: ["remote", "openMetrics"],
    read: ({ remote }) => (remote?.openMetrics ? "true" : undefined),
    helmValue: "admin",
  },
  {
    name: "drills",
    description: "Whether administrators may run drills, which inject faults and store test data that clients can see.",
    kind: "boolean",
    fallback: "false",
    option: ["testing", "drills"],
    read: (cluster) => (allowsDrills(cluster) ? "true" : undefined),
  },
  {
    name: "rejuvenationMs",
    description: "The period in which every process is replaced; 0 for never.",
    kind: "number",
    fallback: "a day",
    option: ["settings", "rejuvenationMs"],
    read: ({ settings }) => settings.rejuvenationMs,
  },
  {
    name: "erasureDelayMs",
    description:
      "How long the past values of deleted accounts and sensitive objects stay; 0 until an administrator erases them.",
    kind: "number",
    fallback: "30 days",
    option: ["settings", "erasureDelayMs"],
    read: ({ settings }) => settings.erasureDelayMs,
  },
  {
    name: "metadataRetentionMs",
    description: "How long the masters keep the metadata of every version; 0 for ever.",
    kind: "number",
    fallback: "30 days",
    option: ["settings", "metadataRetentionMs"],
    read: ({ settings }) => settings.metadataRetentionMs,
    restarts: ["state-master"],
  },
  ...Object.entries(BUDGET_USES).map(
    ([name, { purpose, components }]): Setting => ({
      name,
      description: `The memory, in MiB, for ${purpose}.`,
      kind: "number",
      fallback: String(MEMORY_BUDGETS[name as MemoryBudget]),
      option: ["settings", name],
      read: ({ settings }) => settings[name],
      restarts: components,
    }),
  ),
];

export const settingNamed = (name: string): Setting | undefined => CLUSTER_SETTINGS.find((each) => each.name === name);

export const currentValue = ({ read }: Setting, cluster: ClusterFile): string[] => [read(cluster) ?? []].flat();

export const flagOf = ({ name, option }: Setting): string =>
  option[0] === "settings" ? `--setting ${name}` : `--${name}`;
