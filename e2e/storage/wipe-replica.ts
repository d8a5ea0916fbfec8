/** Makes a replica lose its disk, and follows its way back. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { until } from "../harness/wait.ts";

const POLL_MS = 500;
/** The objects or slots from which on a new replica starts from a snapshot (docs/operate/replication.md). */
export const SNAPSHOT_FROM = 4_000;

export async function journalOf(cluster: LocalCluster, server: string): Promise<string> {
  const { node } = await cluster.server(({ name }) => name === server);
  return join(cluster.data, "nodes", node, server, "journal");
}

/** Resolves with a function that waits until the replica is a member again. */
export async function wipeReplica(cluster: LocalCluster, name: string): Promise<(limitMs: number) => Promise<unknown>> {
  const journal = await journalOf(cluster, name);
  await cluster.redoubt("server", "stop", name, "--kill");
  rmSync(journal, { recursive: true });
  await cluster.redoubt("server", "start", name);
  const isBack = async (): Promise<boolean> => {
    const { groups } = await cluster.api.state.placement.query();
    const isMember = groups.every(({ members }) =>
      members.some(({ server, state }) => server === name && state === "member"),
    );
    const { role, unready, state } = await cluster.server((server) => server.name === name);
    return isMember && state === "up" && role === "member" && unready === undefined;
  };
  return (limitMs) => until(`${name} is a member again`, limitMs, isBack, POLL_MS);
}
