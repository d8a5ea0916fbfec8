/** The compromised shell of the drill A4: what is sent to one replica differs from what was computed. `multicast-adversaries.ts` has the simulator's. */
import { digestEvidence, summarize } from "@redoubt/protocol";
import type { AnyMessage, Digest, EvidenceMessage, ServerName } from "@redoubt/shared";
import type { AdversaryFactory, AdversaryTools } from "./adversary.ts";
import { altered, bendEntries, changeOf, isApplicationChange } from "./batches.ts";

/** Re-signs the digests for the members that receive the other variant. */
function resigned(
  tools: AdversaryTools,
  message: EvidenceMessage,
  other: ReadonlyMap<Digest, Digest>,
): EvidenceMessage {
  const digests = message.digests.map((digest) => other.get(digest) ?? digest);
  return { kind: "evidence", digests, signature: tools.sign(digestEvidence(tools.hasher, digests)) };
}

const REMEMBERED_MAX = 4096;

export const equivocate: AdversaryFactory = (tools) => {
  const other = new Map<Digest, Digest>();
  /** The first member that it writes to receives a different variant from the rest. */
  let victim: ServerName | undefined;
  return {
    id: "A4",
    title: "another change set for one of the replicas",
    bendMessage(to, message): readonly AnyMessage[] {
      if (isApplicationChange(message)) {
        victim ??= to;
        if (to !== victim) return [message];
        const batch = bendEntries(tools.hasher, message.batch, altered);
        if (other.size < REMEMBERED_MAX)
          other.set(summarize(tools.hasher, message.batch).digest, summarize(tools.hasher, batch).digest);
        return [changeOf(batch)];
      }
      if (message.kind === "evidence" && to === victim) return [resigned(tools, message, other)];
      return [message];
    },
  };
};
