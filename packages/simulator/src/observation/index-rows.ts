/** The rows of local indexes in the replicas' stores. */
import type { StateReplica } from "@redoubt/protocol";
import type { ServerName } from "@redoubt/shared";
import type { Host } from "../runtime/host.ts";

const INDEX_ROW = /^\d+x/;

/** Of the correct replicas that have applied every decision, by key. */
export function indexRowsOf(
  replicas: readonly Host[],
  faulty: ReadonlySet<ServerName>,
): Map<ServerName, Map<string, Uint8Array>> {
  const slotOf = ({ core }: Host): number => (core as unknown as StateReplica).appliedThrough;
  const running = replicas.filter(({ running }) => running);
  const newest = Math.max(...running.map(slotOf));
  const rowsOf = ({ rows }: Host) =>
    new Map([...rows.rows.keys()].flatMap((key) => (INDEX_ROW.test(key) ? [[key, rows.get(key) as Uint8Array]] : [])));
  const current = running.filter((host) => !faulty.has(host.server) && slotOf(host) === newest);
  return new Map(current.map((host) => [host.server, rowsOf(host)]));
}
