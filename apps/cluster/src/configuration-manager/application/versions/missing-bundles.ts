/**
 * Fetches bundles that this manager's host lacks, because it was down while they were deployed. Every agent has a copy, and
 * none needs to be trusted: a copy is checked against its hash.
 */
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import type { Logger } from "pino";
import { isIntactBundle, PACKED_BYTES_MAX, unpackBundle } from "../../../applications/packed-bundle.ts";
import { stageBundle, stagedBundlePath } from "../../../node-agent/requests/stage-bundle.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import type { Agents } from "../../cluster/nodes/agents.ts";
import type { NodeRecords } from "../../cluster/nodes/node-records.ts";

/** Hosts that are asked at the same time. */
const GROUP_SIZE = 4;
const LIMIT_MS = 20_000;

interface BundleSources {
  readonly folder: string;
  /** The nodes on other hosts, the most promising first. */
  readonly nodes: readonly string[];
  readonly agents: Pick<Agents, "ask" | "read" | "remove">;
  readonly log: Pick<Logger, "info" | "error">;
}

interface HostParts extends BaseParts<"server" | "registry"> {
  readonly nodes: NodeRecords;
  readonly agents: Agents;
}

export function bundleSourcesOf({ server, nodes, registry, agents }: HostParts): BundleSources {
  const others = nodes.all.map(({ name }) => name).filter((name) => !nodes.isHere(name));
  const reportedAt = (name: string): number => registry.node(name)?.lastReportAt ?? 0;
  const recentFirst = others.sort((one, other) => reportedAt(other) - reportedAt(one));
  return { folder: server.layout.applications, nodes: recentFirst, agents, log: server.log };
}

/** Never rejects; a bundle that no host supplies in time is logged. */
export async function fetchMissingBundles(
  sources: BundleSources,
  versions: { readonly known: readonly string[]; readonly candidate?: string | undefined } = { known: [] },
): Promise<void> {
  const { folder, nodes, log } = sources;
  if (nodes.length === 0) return;
  const signal = AbortSignal.timeout(LIMIT_MS);
  for (const hash of new Set([versions.known, versions.candidate ?? []].flat())) {
    if (isIntactBundle(join(folder, hash))) continue;
    let source: string | undefined;
    for (let first = 0; source === undefined && first < nodes.length; first += GROUP_SIZE) {
      const fetches = nodes.slice(first, first + GROUP_SIZE).map((node) => fetchFrom(sources, node, hash, signal));
      source = await Promise.any(fetches).catch(() => undefined);
    }
    if (source === undefined) log.error({ hash }, "no host supplied this application bundle; deploy it again");
    else log.info({ hash, source }, "fetched a missing application bundle");
  }
}

async function fetchFrom({ agents, folder }: BundleSources, node: string, hash: string, signal: AbortSignal) {
  await agents.ask(node, stageBundle, hash, { signal });
  try {
    const packed = await buffer(agents.read(node, stagedBundlePath(hash), { bytesMax: PACKED_BYTES_MAX, signal }));
    await unpackBundle(packed, hash, folder);
    return node;
  } finally {
    agents.remove(node, stagedBundlePath(hash)).catch(() => undefined);
  }
}
