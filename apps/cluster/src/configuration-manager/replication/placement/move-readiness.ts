/** Which servers a move may rely on. A server that only looks up, such as a replica that is still copying, is not ready. */
import type { ServerName } from "@redoubt/shared";
import type { PlacementAnswer } from "../../links/state-link.ts";
import type { DisruptionGate } from "../../membership/disruption-gate.ts";
import type { Registry } from "../../membership/registry.ts";
import { provedServers } from "../../storage/conviction-records.ts";
import type { MemoryView } from "../../storage/memory.ts";

export interface ReadinessParts {
  readonly memory: MemoryView<"membership" | "convictions" | "moves">;
  readonly registry: Pick<Registry, "server">;
  readonly gate: Pick<DisruptionGate, "causeOf">;
}

/** @param groups undefined if the masters do not answer */
export function readyServers(parts: ReadinessParts, groups: PlacementAnswer | undefined): ServerName[] {
  const { placement, convictions } = parts.memory.value;
  const faulty = provedServers(convictions);
  return placement
    .filter(({ server }) => !faulty.includes(server) && parts.gate.causeOf(server) === undefined)
    .filter(({ server, component }) => {
      if (component === "state-replica") return isMember(parts, server, groups);
      // A move is over only when the database is filled, because the old node may be removed next.
      return !(arrivalOf(parts, server) && parts.registry.server(server)?.health?.counters.rebuilding === 1);
    })
    .map(({ server }) => server);
}

const arrivalOf = ({ memory }: ReadinessParts, server: ServerName) =>
  memory.value.moveJob?.moves.find((move) => move.server === server && move.state === "starting");

function isMember(parts: ReadinessParts, server: ServerName, groups: PlacementAnswer | undefined): boolean {
  const arriving = arrivalOf(parts, server);
  const counts = ({ members, lostMembers = [], journals, epoch, settledEpoch }: PlacementAnswer[number]): boolean => {
    if (!members.includes(server) || lostMembers.includes(server)) return false;
    if (!arriving) return true;
    // For a moment, the masters still list a moved replica under its old journal.
    return settledEpoch >= epoch && journals?.[server] !== undefined && journals[server] !== arriving.formerJournal;
  };
  return groups?.filter(({ epoch }) => epoch > 0).every(counts) ?? false;
}
